{{- $account := .Values.server.serviceAccount }}
{{- if and (eq ($account.create | toString) "true") (eq ($account.createSecret | toString) "true") }}
# A non-expiring token, for clients that cannot refresh one.
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "vault.serviceAccount.name" . }}-token
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
  annotations:
    kubernetes.io/service-account.name: {{ include "vault.serviceAccount.name" . }}
type: kubernetes.io/service-account-token
{{- end }}
