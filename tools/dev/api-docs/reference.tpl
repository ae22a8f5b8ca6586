{{- define "gvList" -}}
<!-- Generated from api/v1beta1 by `make generate`; edit the types instead. -->
# API reference

This page describes the [spec](#scheduledmachinespec) and the [status](#scheduledmachinestatus) of a
ScheduledMachine in `5spot.finos.org/v1beta1`. The version `v1alpha1` has the same fields. See
[Write a ScheduledMachine](../start/scheduledmachine.md) for a complete example.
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
{{ if .EnumValues }}
| Value | Meaning |
|---|---|
{{- range .EnumValues }}
| `{{ .Name }}` | {{ template "capitalized" (regexReplaceAll "^\\w+:? " .Doc "" | trim | replace "\n" " ") }} |
{{- end }}
{{ else if .Members }}
{{- /* ReclaimStatus embeds Removal, which has its own section. */ -}}
{{- $embedded := list }}
{{- if eq .Name "ReclaimStatus" }}{{ $embedded = list "nodeName" "nodeUID" "machineUID" "podsDeleted" "observedAt" "cordonedAt" "podsDeletedAt" "nodeDeletedAt" "podsGoneAt" "machineDeletedAt" "machineGoneAt" }}
This record also has all fields of [Removal](#removal).
{{ end }}
| Field | Type | Description | Default | Validation |
|---|---|---|---|---|
{{- range .Members }}{{ if not (has .Name $embedded) }}
| `{{ .Name }}` | {{ template "fieldType" .Type }} | {{ template "sentence" . }} |{{ template "default" . }} |{{ template "bounds" . }} |
{{- end }}{{ end }}
{{ template "rules" .Markers }}{{ end }}
{{- end -}}

{{- /* Only the types of this API get a link. */ -}}
{{- define "fieldType" }}{{ regexReplaceAll "\\[(\\w+)\\]\\(https[^)]*\\)" (markdownRenderType .) "$1" | replace "object (keys:string, values:string)" "map" }}{{ end -}}

{{- /* sentence is a Go comment without the name that it begins with, where it reads well without. */ -}}
{{- define "sentence" }}
{{- $text := regexReplaceAll "\\s+" (trim .Doc) " " | replace "<" "&lt;" | replace "|" "\\|" }}
{{- $text = regexReplaceAll " Default: \\w+\\.$" $text "" }}
{{- $short := regexReplaceAll (printf "^%s (?:(?:is|are) ((?:the|an?|when|what|how|why|true) )|(\\w{3,}s ))" .Name) $text "$1$2" }}
{{- if eq .Name "metadata" }}Labels and annotations to set on the object.
{{- else if eq $short $text }}{{ $text }}
{{- else }}{{ template "capitalized" $short }}{{ end }}
{{- end -}}

{{- define "capitalized" }}{{ if hasPrefix "spec." . }}{{ . }}{{ else }}{{ substr 0 1 . | upper }}{{ substr 1 -1 . }}{{ end }}{{ end -}}

{{- /* A default that the controller applies is not in the schema, but ends the field's comment. */ -}}
{{- define "default" }}
{{- $commented := regexFind "Default:\\s\\w+\\.$" (trim .Doc) | trimPrefix "Default:" | trimSuffix "." | trim }}
{{- with or .Default $commented }} `{{ . }}`{{ end }}
{{- end -}}

{{- define "bounds" }}
{{- $field := . }}
{{- if has "Required: {}" .Validation }} Required.{{ end }}
{{- range .Validation }}
{{- $listed := and (hasPrefix "Enum" .) (contains "(#" (markdownRenderType $field.Type)) }}
{{- if not (or $listed (regexMatch "XValidation|Required|Optional|Schemaless|Pattern|Type:|Format:|MinLength: 1$" .)) }} {{ template "bound" . }}.{{ end }}
{{- end }}
{{- /* The rules of a field's type are in the section of that type. */ -}}
{{- $ofType := list }}
{{- range $name, $values := .Type.Markers }}{{ if contains "XValidation" $name }}{{ range $values }}{{ $ofType = append $ofType .Message }}{{ end }}{{ end }}{{ end }}
{{- range $name, $values := .Markers }}{{ if contains "XValidation" $name }}{{ range $values }}
{{- if not (has .Message $ofType) }} {{ $rule := regexReplaceAll (printf "^[\\w.]*%s: " $field.Name) .Message "" }}
{{- template "rule" (print (substr 0 1 $rule | upper) (substr 1 -1 $rule)) }}.{{ end }}
{{- end }}{{ end }}{{ end }}
{{- end -}}

{{- /* bound is a keyword of the schema, such as "MaxLength: 63", in words. */ -}}
{{- define "bound" }}
{{- $text := regexReplaceAll "^items:(.*)" . "$1 per item" }}
{{- $text = regexReplaceAll "Length: (\\d+)" $text "imum: $1 characters" }}
{{- $text = regexReplaceAll "(?:Items|Properties): (\\d+)" $text "imum: $1 items" }}
{{- $text = regexReplaceAll " 1 (item|character)s" $text " 1 $1" }}
{{- if hasPrefix "Enum" . }}One of `{{ trimPrefix "Enum: [" . | trimSuffix "]" | replace " " "`, `" }}`
{{- else }}{{ $text | replace "Maximum:" "At most" | replace "Minimum:" "At least" }}{{ end }}
{{- end -}}

{{- define "rules" }}
{{- range $name, $values := . }}{{ if contains "XValidation" $name }}
Validation rules for the object as a whole:
{{ range $values }}
- {{ template "rule" (regexReplaceAll "^([\\w.]+):" .Message "`$1`:") }}.{{ end }}
{{ end }}{{ end }}
{{- end -}}

{{- /* rule is a validation message without the advice and example that the API server adds. */ -}}
{{- define "rule" }}{{ regexReplaceAll "(?:, for example|; (?:use|keep|move|set|create) ).*?(, or windows.*)?$" . "$1" }}{{ end -}}
