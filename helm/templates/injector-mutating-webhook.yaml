{{- if include "vault.isOn" (list . .Values.injector.enabled) }}
{{- $injector := .Values.injector }}
{{- /* The values outside `webhook` are those of older charts. */}}
{{- $webhook := $injector.webhook | default dict }}
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ include "vault.fullname" . }}-agent-injector-cfg
  labels:
    {{- include "vault.labels" (list . "-agent-injector") | nindent 4 }}
  {{- include "vault.field" (list . "annotations" ($webhook.annotations | default $injector.webhookAnnotations)) | nindent 2 }}
webhooks:
  - name: vault.hashicorp.com
    failurePolicy: {{ include "vault.failurePolicy" . }}
    {{- include "vault.webhookFields" . | nindent 4 }}
  {{- if include "vault.hasMatchConditions" . }}
    matchConditions:
      - name: asks-for-an-agent
        expression: >-
          has(object.metadata.annotations) &&
          'vault.hashicorp.com/agent-inject' in object.metadata.annotations &&
          !(object.metadata.annotations['vault.hashicorp.com/agent-inject'] in ['', '0', 'f', 'F', 'false', 'FALSE', 'False'])
  # The injector only warns these pods that their annotations have no effect, so they start without it.
  - name: warnings.vault.hashicorp.com
    failurePolicy: Ignore
    {{- include "vault.webhookFields" . | nindent 4 }}
    matchConditions:
      - name: lacks-agent-inject
        expression: >-
          has(object.metadata.annotations) &&
          !('vault.hashicorp.com/agent-inject' in object.metadata.annotations) &&
          object.metadata.annotations.exists(name, name.startsWith('vault.hashicorp.com/'))
  {{- end }}
{{- end }}
