# For each child cluster, after deploy/admission/child. CHILD is its kubeconfig file:
#   kubectl apply --server-side -k deploy/admission/pod-security --kubeconfig CHILD
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - binding.yaml
  - pod-addresses.yaml
  - service-addresses.yaml
