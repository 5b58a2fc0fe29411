{{/* Names that values files may use, too, in their templates. */}}

{{/* The application name in labels: vault, so that existing selectors match. */}}
{{- define "vault.name" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{/* The prefix of object names: the release name, plus the application name unless it contains that. */}}
{{- define "vault.fullname" -}}
{{- $name := include "vault.name" . -}}
{{- $release := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) -}}
{{- .Values.fullnameOverride | default $release | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "vault.chart" -}}
{{- printf "%s-%s" .Chart.Name (replace "+" "_" .Chart.Version) | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "vault.namespace" -}}
{{- .Values.global.namespace | default .Release.Namespace -}}
{{- end -}}

{{- define "vault.scheme" -}}
{{- ternary "https" "http" (not .Values.global.tlsDisable) -}}
{{- end -}}

{{/* URL under which pods of this cluster find the server. */}}
{{- define "vault.url" -}}
{{- printf "%s://%s.%s.svc:%v" (include "vault.scheme" .) (include "vault.fullname" .) (include "vault.namespace" .) .Values.server.service.port -}}
{{- end -}}

{{- define "vault.serviceAccount.name" -}}
{{- $default := ternary (include "vault.fullname" .) "default" (.Values.server.serviceAccount.create | default false) -}}
{{- .Values.server.serviceAccount.name | default $default -}}
{{- end -}}

{{/* Labels of an object. Takes a list: the context, and what follows the application's name ("" for the server). */}}
{{- define "vault.labels" -}}
{{- $ := index . 0 -}}
{{ include "vault.selector" . }}
app.kubernetes.io/managed-by: {{ $.Release.Service }}
{{- end -}}

{{/* The same with the version of the chart, which changes with upgrades: not for selectors. */}}
{{- define "vault.labels.versioned" -}}
helm.sh/chart: {{ include "vault.chart" (index . 0) }}
{{ include "vault.labels" . }}
{{- end -}}

{{- define "vault.selector" -}}
{{- $ := index . 0 -}}
app.kubernetes.io/name: {{ include "vault.name" $ }}{{ index . 1 }}
app.kubernetes.io/instance: {{ $.Release.Name }}
{{- end -}}
