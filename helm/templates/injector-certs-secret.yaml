{{- if include "vault.injectorsElect" . }}
# Populated by the injectors.
apiVersion: v1
kind: Secret
metadata:
  name: vault-injector-certs
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels" (list . "-agent-injector") | nindent 4 }}
{{- end }}
