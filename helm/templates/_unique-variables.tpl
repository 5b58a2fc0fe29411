{{/*
A container's `env` without overridden entries, which Helm 4's server-side apply rejects. They stay if the installed
workload may have them, since a client-side patch that removes one entry of a name removes all, and if a value refers
to them. Takes a list: the context, the workload's kind, the suffix of its name, the entries as YAML.
*/}}
{{- define "vault.uniqueVariables" -}}
{{- $root := index . 0 -}}
{{- $text := index . 3 -}}
{{- if semverCompare ">= 4.0-0" $root.Capabilities.HelmVersion.Version -}}
{{- $entries := fromYamlArray $text -}}
{{- $unique := list -}}
{{- $seen := dict -}}
{{- range reverse $entries -}}
{{- if or (not (hasKey $seen .name)) (contains (printf "$(%s)" .name) $text) }}{{ $unique = prepend $unique . }}{{ end -}}
{{- $_ := set $seen .name true -}}
{{- end -}}
{{- if lt (len $unique) (len $entries) -}}
{{- $installed := list -}}
{{- with (lookup "apps/v1" (index . 1) (include "vault.namespace" $root) (print (include "vault.fullname" $root) (index . 2))).spec -}}
{{- range (first .template.spec.containers).env }}{{ $installed = append $installed .name }}{{ end -}}
{{- end -}}
{{- if and (include "vault.hasClusterAccess" $root) (eq (len $installed) (len (uniq $installed))) }}{{ $text = toYaml $unique }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $text -}}
{{- end -}}
