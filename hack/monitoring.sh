#!/usr/bin/env bash
# Checks the alerts of deploy/monitoring with promtool, and runs their tests. promtool expects only
# the spec of a PrometheusRule.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PATH:$(hack/unpack.sh prometheus promtool)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sed '1,/^spec:$/d; s/^  //' deploy/monitoring/rules.yaml >"$work/alerts.yaml"
cp test/integration/monitoring/rules.yaml "$work"
promtool check rules "$work/alerts.yaml"
promtool test rules "$work/rules.yaml"
