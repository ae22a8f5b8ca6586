# For a management cluster with deploy/controller and the Prometheus operator:
#   kubectl label namespace NAMESPACE-OF-PROMETHEUS 5spot.finos.org/metrics=true --field-manager=5spot
#   kubectl apply --server-side -k deploy/monitoring
# kube-prometheus-stack also needs a label on the ServiceMonitor and the alerts; see docs/guides/install.md.
#
# Without the operator: scrape port 8080 of both replicas, and import dashboard.json into Grafana.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: 5spot-system
resources:
  - service-monitor.yaml
  - rules.yaml
configMapGenerator:
  # Grafana's sidecar loads ConfigMaps with this label.
  - name: 5spot-dashboard
    files: [dashboard.json]
    options:
      disableNameSuffixHash: true
      labels: {grafana_dashboard: "1"}
