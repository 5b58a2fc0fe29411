{{/*
The specification of a service of the server. Takes a list: the context; the name of its value for a port of each
machine; further labels of its pods.
*/}}
{{- define "vault.serviceSpec" -}}
{{- $ := index . 0 -}}
{{- $nodePort := index . 1 -}}
{{- with $.Values.server.service -}}
{{- with .type }}
type: {{ . }}
{{- end }}
{{- include "vault.ipFamilies" (list $ .ipFamilyPolicy .ipFamilies) }}
{{- with .clusterIP }}
clusterIP: {{ . }}
{{- end }}
{{- include "vault.trafficPolicy" (list .type .externalTrafficPolicy) }}
publishNotReadyAddresses: {{ .publishNotReadyAddresses }}
ports:
  {{- include "vault.ports" (list $ (eq (.type | toString) "NodePort" | ternary (get . $nodePort) nil)) | nindent 2 }}
selector:
  app.kubernetes.io/name: {{ include "vault.name" $ }}
  {{- if eq (.instanceSelector.enabled | toString) "true" }}
  app.kubernetes.io/instance: {{ $.Release.Name }}
  {{- end }}
  component: server
{{- end }}
{{- range $label, $value := index . 2 }}
  {{ $label }}: {{ $value | quote }}
{{- end }}
{{- end -}}

{{- define "vault.ports" -}}
{{- $ := index . 0 -}}
- name: {{ include "vault.scheme" $ }}
  port: {{ $.Values.server.service.port }}
  targetPort: {{ $.Values.server.service.targetPort }}
  {{- with index . 1 }}
  nodePort: {{ . }}
  {{- end }}
- name: https-internal
  port: 8201
  targetPort: 8201
{{- end -}}

{{/* Dual-stack settings (Kubernetes 1.23). Takes a list: the context, the policy, the families. */}}
{{- define "vault.ipFamilies" -}}
{{- if semverCompare ">= 1.23-0" (index . 0).Capabilities.KubeVersion.Version -}}
{{- with index . 1 }}
ipFamilyPolicy: {{ . }}
{{- end }}
{{- with index . 2 }}
ipFamilies:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* The traffic policy, for externally reachable services only. Takes a list: the type, the policy. */}}
{{- define "vault.trafficPolicy" -}}
{{- if and (has (index . 0) (list "LoadBalancer" "NodePort")) (index . 1) }}
externalTrafficPolicy: {{ index . 1 }}
{{- end }}
{{- end -}}

{{/* Annotations of a service. Takes a list: the context, its own beside those of all. */}}
{{- define "vault.serviceAnnotations" -}}
{{- $ := index . 0 -}}
{{- $all := include "vault.yaml" (list $ $.Values.server.service.annotations) -}}
{{- $own := include "vault.yaml" (list $ (index . 1)) -}}
{{- include "vault.field" (list $ "annotations" (printf "%s\n%s" $all $own | trim)) -}}
{{- end -}}

{{/* The backend for external traffic: the active service, if any. Takes a list: the context, `activeService`. */}}
{{- define "vault.frontService" -}}
{{- $isActive := and (eq (include "vault.mode" (index . 0)) "ha") (eq (index . 1 | toString) "true") -}}
{{- include "vault.fullname" (index . 0) }}{{ ternary "-active" "" $isActive }}
{{- end -}}
