# For each child cluster, after deploy/admission/child:
#   kubectl apply --server-side -k deploy/admission/pod-security
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - binding.yaml
