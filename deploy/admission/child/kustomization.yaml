# For each child cluster:
#   kubectl apply --server-side -k deploy/admission/child
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - reclaim-annotations.yaml
  - reclaim-label.yaml
  - pod-security.yaml
