# Optional, for the management cluster: the two kinds of shared schedules that the controller
# evaluates itself. See docs/guides/schedules.md.
#   kubectl apply --server-side -k deploy/schedules
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - capitalmarketsschedules.yaml
  - timebasedspotschedules.yaml
  - view.yaml
