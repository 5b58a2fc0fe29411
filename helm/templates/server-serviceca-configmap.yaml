{{- if and .Values.global.openshift .Values.server.serviceCA.enabled }}
# OpenShift injects its service CA bundle here.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Values.server.serviceCA.configMapName }}
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
  annotations:
    service.beta.openshift.io/inject-cabundle: "true"
data: {}
{{- end }}
