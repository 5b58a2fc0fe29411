{{- $budget := .Values.server.ha.disruptionBudget }}
{{- if and (eq (include "vault.mode" .) "ha") (eq ($budget.enabled | toString) "true") }}
{{- $replicas := int (include "vault.replicas" .) }}
{{- /* Keeps quorum. With redundancy zones, the chart cannot know which nodes are voters. */}}
{{- $most := eq (include "vault.inZones" .) "true" | ternary 1 (div (sub $replicas 1) 2) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "vault.fullname" . }}
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
spec:
  maxUnavailable: {{ eq $replicas 1 | ternary 0 ($budget.maxUnavailable | default $most) }}
  selector:
    matchLabels:
      {{- include "vault.selector" (list . "") | nindent 6 }}
      component: server
{{- end }}
