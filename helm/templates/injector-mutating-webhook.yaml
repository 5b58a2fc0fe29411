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
    failurePolicy: {{ $webhook.failurePolicy | default $injector.failurePolicy }}
    matchPolicy: {{ $webhook.matchPolicy | default "Exact" }}
    sideEffects: None
    timeoutSeconds: {{ $webhook.timeoutSeconds | default 30 }}
    admissionReviewVersions: [v1, v1beta1]
    clientConfig:
      service:
        name: {{ include "vault.fullname" . }}-agent-injector-svc
        namespace: {{ include "vault.namespace" . }}
        path: /mutate
      {{- /* Omitted when empty, so that GitOps tools do not reset the CA bundle that the injector wrote. */}}
      {{- with $injector.certs.caBundle }}
      caBundle: {{ . | quote }}
      {{- end }}
    rules:
      - operations: [CREATE]
        apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        scope: Namespaced
    {{- include "vault.field" (list . "namespaceSelector" ($webhook.namespaceSelector | default $injector.namespaceSelector)) | nindent 4 }}
    {{- include "vault.field" (list . "objectSelector" ($webhook.objectSelector | default $injector.objectSelector)) | nindent 4 }}
{{- end }}
