{{- define "gvList" -}}
<!-- Generated from api/v1alpha1 by `make generate`; edit the types instead. -->
# API reference

The fields of a ScheduledMachine, in `5spot.finos.org/v1beta1` and `v1alpha1`: first
[the spec](#scheduledmachinespec), then [the status](#scheduledmachinestatus).
[Write a ScheduledMachine](../start/scheduledmachine.md) has a complete object.
{{- $pending := dict }}
{{- range . }}{{ range .SortedTypes }}{{ $_ := set $pending (printf "(#%s)" (lower .Name)) . }}{{ end }}{{ end }}
{{- $root := get $pending "(#scheduledmachine)" }}
{{ template "rules" $root.Markers }}
{{- template "fieldTypes" (dict "of" $root "pending" $pending) }}
{{- end -}}

{{- /* fieldTypes renders the types of a type's fields, depth first and each only once. */ -}}
{{- define "fieldTypes" }}{{ $pending := .pending }}
{{- range .of.Members }}{{ $link := regexFind "\\(#\\w+\\)" (markdownRenderType .Type) }}
{{- if hasKey $pending $link }}{{ $type := get $pending $link }}{{ $_ := unset $pending $link }}
{{- template "type" $type }}{{ template "fieldTypes" (dict "of" $type "pending" $pending) }}
{{- end }}{{ end }}
{{- end -}}

{{- define "type" }}
{{ if hasPrefix "ScheduledMachine" .Name }}##{{ else }}###{{ end }} {{ .Name }}
{{ template "sentence" . }}
{{ if .Members }}{{ template "rules" .Markers }}{{ end }}
{{- if .EnumValues }}
| Value | Meaning |
|---|---|
{{- range .EnumValues }}
| `{{ .Name }}` | {{ regexReplaceAll "^\\w+:? " .Doc "" | trim | replace "\n" " " }} |
{{- end }}
{{ else if .Members }}
{{- /* ReclaimStatus embeds Removal, which has its own section. */ -}}
{{- $embedded := list }}
{{- if eq .Name "ReclaimStatus" }}{{ $embedded = list "nodeName" "nodeUID" "machineUID" "podsDeleted" "observedAt" "cordonedAt" "podsDeletedAt" "nodeDeletedAt" "podsGoneAt" "machineDeletedAt" "machineGoneAt" }}
It also has the fields of [Removal](#removal).
{{ end }}
| Field | Type | Meaning |
|---|---|---|
{{- range .Members }}{{ if not (has .Name $embedded) }}
| `{{ .Name }}` | {{ template "fieldType" .Type }} | {{ template "sentence" . }}{{ template "default" . }}{{ template "bounds" . }} |
{{- end }}{{ end }}
{{ end }}
{{- end -}}

{{- /* Only the types of this API get a link. */ -}}
{{- define "fieldType" }}{{ regexReplaceAll "\\[(\\w+)\\]\\(https[^)]*\\)" (markdownRenderType .) "$1" | replace "object (keys:string, values:string)" "map" }}{{ end -}}

{{- /* sentence is a Go comment without the name that it begins with, where it reads well without. */ -}}
{{- define "sentence" }}
{{- $text := regexReplaceAll "\\s+" (trim .Doc) " " | replace "<" "&lt;" | replace "|" "\\|" }}
{{- $short := regexReplaceAll (printf "^%s (?:(?:is|are) ((?:the|an?|when|what|how|why|true) )|(\\w{3,}s ))" .Name) $text "$1$2" }}
{{- if eq .Name "metadata" }}Labels and annotations of the object.
{{- else if eq $short $text }}{{ $text }}
{{- else }}{{ substr 0 1 $short | upper }}{{ substr 1 -1 $short }}{{ end }}
{{- end -}}

{{- define "default" }}{{ if and .Default (not (contains "Default:" .Doc)) }} Default: {{ markdownRenderDefault .Default }}.{{ end }}{{ end -}}

{{- define "bounds" }}
{{- $field := . }}
{{- range .Validation }}
{{- $listed := and (hasPrefix "Enum" .) (contains "(#" (markdownRenderType $field.Type)) }}
{{- if not (or $listed (regexMatch "XValidation|Optional|Schemaless|Pattern|Type:|Format:|MinLength: 1$" .)) }} {{ replace ": {}" "" . }}.{{ end }}
{{- end }}
{{- /* The rules of a field's type are in the section of that type. */ -}}
{{- $ofType := list }}
{{- range $name, $values := .Type.Markers }}{{ if contains "XValidation" $name }}{{ range $values }}{{ $ofType = append $ofType .Message }}{{ end }}{{ end }}{{ end }}
{{- range $name, $values := .Markers }}{{ if contains "XValidation" $name }}{{ range $values }}
{{- if not (has .Message $ofType) }} Rule: {{ template "rule" (regexReplaceAll (printf "^[\\w.]*%s: " $field.Name) .Message "") }}.{{ end }}
{{- end }}{{ end }}{{ end }}
{{- end -}}

{{- define "rules" }}
{{- range $name, $values := . }}{{ if contains "XValidation" $name }}{{ range $values }}
- {{ template "rule" .Message }}{{ end }}
{{ end }}{{ end }}
{{- end -}}

{{- /* rule is a validation message without the advice and example that the API server adds. */ -}}
{{- define "rule" }}{{ regexReplaceAll "(?:, for example|; (?:use|keep|move|set|create) ).*?(, or windows.*)?$" . "$1" }}{{ end -}}
