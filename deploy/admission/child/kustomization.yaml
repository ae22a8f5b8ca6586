# For each child cluster. CHILD is its kubeconfig file:
#   kubectl apply --server-side -k deploy/admission/child --kubeconfig CHILD
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - reclaim-annotations.yaml
  - reclaim-label.yaml
  - pod-security.yaml
