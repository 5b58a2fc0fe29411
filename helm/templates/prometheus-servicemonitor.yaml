{{- $telemetry := .Values.serverTelemetry.serviceMonitor }}
{{- if or .Values.global.serverTelemetry.prometheusOperator $telemetry.enabled }}
{{- $onlyActive := and (eq (include "vault.mode" .) "ha") (not .Values.serverTelemetry.alerts.enabled) }}
{{- $service := $onlyActive | ternary "vault-active" "vault-internal" }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "vault.fullname" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
    {{- toYaml ($telemetry.selectors | default (dict "release" "prometheus")) | nindent 4 }}
spec:
  # The alerts and the dashboard expect this job name.
  jobLabel: app.kubernetes.io/name
  namespaceSelector:
    matchNames:
      - {{ include "vault.namespace" . }}
  selector:
    matchLabels:
      {{- include "vault.selector" (list . "") | nindent 6 }}
      {{- toYaml ($telemetry.matchLabels | default (dict $service "true")) | nindent 6 }}
  endpoints:
    - port: {{ include "vault.scheme" . }}
      scheme: {{ include "vault.scheme" . }}
      path: /v1/sys/metrics
      params:
        format: [prometheus]
      interval: {{ $telemetry.interval }}
      scrapeTimeout: {{ $telemetry.scrapeTimeout }}
      tlsConfig:
        {{- toYaml ($telemetry.tlsConfig | default (dict "insecureSkipVerify" true)) | nindent 8 }}
      {{- include "vault.field" (list . "authorization" $telemetry.authorization) | nindent 6 }}
      {{- include "vault.field" (list . "metricRelabelings" $telemetry.metricRelabelings) | nindent 6 }}
{{- end }}
