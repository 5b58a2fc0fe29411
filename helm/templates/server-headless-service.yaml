{{- if include "vault.hasService" . }}
# Gives each node a DNS name for peer discovery, even before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "vault.fullname" . }}-internal
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
    vault-internal: "true"
  {{- include "vault.serviceAnnotations" (list . dict) | nindent 2 }}
spec:
  {{- with .Values.server.service }}
  {{- include "vault.ipFamilies" (list $ .ipFamilyPolicy .ipFamilies) | nindent 2 }}
  {{- end }}
  clusterIP: None
  publishNotReadyAddresses: true
  ports:
    {{- include "vault.ports" (list . nil) | nindent 4 }}
  selector:
    {{- include "vault.selector" (list . "") | nindent 4 }}
    component: server
{{- end }}
