# kubectl apply --server-side -k deploy/controller
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - resource-quota.yaml
  - ../crds
  - rbac
  - deployment.yaml
  - service.yaml
  - pod-disruption-budget.yaml
  - network-policy.yaml
images:
  - name: 5spot-controller
    newName: 5spot-controller
    newTag: latest
