#!/usr/bin/env bash
# Validates every manifest under deploy/, and the output of every kustomization, against the schemas
# of the Kubernetes and Cluster API versions that tools/controlplane pins. The schemas come from the
# Go modules.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."

schemas=$(mktemp -d)
trap 'rm -rf "$schemas"' EXIT
tool() { go tool -modfile=tools/dev/go.mod "$@"; }
module() { (cd "$1" && go mod download "$2" && go list -m -f '{{.Dir}}' "$2"); }
conform() {
  # The schemas of the Prometheus operator and of k0smotron are not available here.
  # hack/monitoring.sh checks the rules, and an integration test applies the sample schedules.
  tool kubeconform -strict -summary -skip ServiceMonitor,PrometheusRule,K0smotronControlPlane,RemoteCluster,K0sWorkerConfig,RemoteMachine,TimeBasedSpotSchedule \
    -schema-location "$schemas/{{.Group}}/{{.ResourceKind}}_{{.ResourceAPIVersion}}.json" "$@"
}

kubernetes=$(module tools/controlplane k8s.io/kubernetes)
capi=$(module tools/controlplane/built sigs.k8s.io/cluster-api)
go run ./tools/schemas -openapi "$kubernetes/api/openapi-spec/swagger.json" -out "$schemas" deploy/crds "$capi/core/config/crd/bases"

conform -ignore-filename-pattern '/kustomization\.yaml$' -ignore-filename-pattern '\.json$' deploy
while read -r kustomization; do
  tool kustomize build "$(dirname "$kustomization")" | conform -
done < <(find deploy -name kustomization.yaml | sort)
