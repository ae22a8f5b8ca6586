#!/usr/bin/env bash
# Checks the alerts and the dashboard's queries of deploy/monitoring with promtool, and runs their
# tests. promtool expects only the spec of a PrometheusRule.
set -euo pipefail
unset CDPATH
cd "$(dirname "$0")/.."
hack/need.sh jq
PATH=$PATH:$(hack/unpack.sh promtool prometheus) # a package of its own since Debian 13

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sed '1,/^spec:$/d; s/^  //' deploy/monitoring/rules.yaml >"$work/alerts.yaml"
jq '{groups: [{name: "dashboard", rules: [.panels[] | .title as $title | .targets[] |
  {record: "panel", labels: {$title, query: .refId}, expr: (.expr | gsub("[$]__range"; "1h"))}]}]}' \
  deploy/monitoring/dashboard.json >"$work/panels.yaml"
cp test/integration/monitoring/*.yaml "$work"
promtool check rules "$work/alerts.yaml" "$work/panels.yaml"
promtool test rules "$work/rules.yaml" "$work/dashboard.yaml"
