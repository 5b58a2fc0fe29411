{{/*
The paths of unknown values, one per line. A map whose schema lists `properties` accepts only those
keys; with `x-reserved`, only other names that match this pattern are unknown. Templates cannot read
values.schema.json, but they can read known-values.json, a link to it.
*/}}
{{- define "vault.unknownValues" -}}
{{- $schema := .Files.Get "known-values.json" | fromJson -}}
{{- include "vault.unknownIn" (list (get $schema "$defs") $schema .Values "") | trim -}}
{{- end -}}

{{/* Takes a list: the schema's definitions, the schema of a value, the value, its path. */}}
{{- define "vault.unknownIn" -}}
{{- $defs := index . 0 -}}
{{- $schema := index . 1 -}}
{{- $value := index . 2 -}}
{{- $path := index . 3 -}}
{{- with get $schema "$ref" -}}
{{- include "vault.unknownIn" (list $defs (get $defs (base .)) $value $path) -}}
{{- end -}}
{{- if and $schema.items (kindIs "slice" $value) -}}
{{- range $at, $item := $value -}}
{{- include "vault.unknownIn" (list $defs $schema.items $item (printf "%s[%d]" $path $at)) -}}
{{- end -}}
{{- else if and $schema.properties (kindIs "map" $value) -}}
{{- range $name, $member := $value -}}
{{- $below := printf "%s.%s" $path $name | trimPrefix "." -}}
{{- if hasKey $schema.properties $name -}}
{{- include "vault.unknownIn" (list $defs (get $schema.properties $name) $member $below) -}}
{{- else if regexMatch (get $schema "x-reserved") $name -}}
{{- printf "%s\n" $below -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
