{{- if .Values.serverTelemetry.dashboard.enabled }}
# Grafana's sidecar discovers the dashboard by its label.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "vault.fullname" . }}-dashboard
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
    {{- toYaml .Values.serverTelemetry.dashboard.labels | nindent 4 }}
data:
  coffer.json: |
    {{- .Files.Get "monitoring/dashboard.json" | nindent 4 }}
{{- end }}
