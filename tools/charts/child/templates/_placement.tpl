{{/*
These repeat the defaults of values.yaml. `helm upgrade --reuse-values` ignores that file, and the
chart of 1.1.0 had neither value.
*/}}
{{- define "5spot.nodeSelector" -}}
{{ merge (dict) (.Values.nodeSelector | default (dict)) (dict "kubernetes.io/os" "linux" "5spot.finos.org/reclaim-agent" "enabled") | toJson }}
{{- end }}

{{- define "5spot.tolerations" -}}
{{ .Values.tolerations | default (list (dict "operator" "Exists")) | toJson }}
{{- end }}
