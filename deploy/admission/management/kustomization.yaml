# For the management cluster, after deploy/crds and deploy/controller:
#   kubectl apply --server-side -k deploy/admission/management
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cron-minutes.yaml
  - reclaim-record.yaml
  - template-rights.yaml
  - timezone.yaml
