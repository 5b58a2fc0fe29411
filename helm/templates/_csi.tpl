{{/* The Secret with the HMAC key for object versions. */}}
{{- define "vault.csiKey" -}}
{{- .Values.csi.hmacSecretName | default (printf "%s-csi-provider-hmac-key" (include "vault.name" .)) -}}
{{- end -}}

{{- define "vault.csiHasAgent" -}}
{{- if eq (.Values.csi.agent.enabled | toString) "true" -}}true{{- end -}}
{{- end -}}

{{- define "vault.csiAuthorityMount" -}}
{{- if include "vault.authoritySecret" . -}}
- name: authority
  mountPath: /vault/authority
  readOnly: true
{{- end -}}
{{- end -}}
