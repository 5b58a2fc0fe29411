{{- if .Values.serverTelemetry.alerts.enabled }}
# Coffer's built-in alerts. Use `prometheusRules` for your own.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "vault.fullname" . }}-alerts
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
    {{- toYaml (.Values.serverTelemetry.prometheusRules.selectors | default (dict "release" "prometheus")) | nindent 4 }}
spec:
  {{- .Files.Get "monitoring/alerts.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
