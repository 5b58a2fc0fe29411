{{/* Environment variables of the injector. */}}
{{- define "vault.injectorSettings" -}}
{{- $injector := .Values.injector -}}
{{- $defaults := $injector.agentDefaults -}}
{{- $service := printf "%s-agent-injector-svc" (include "vault.fullname" .) -}}
{{- $namespace := include "vault.namespace" . -}}
AGENT_INJECT_LOG_LEVEL: {{ $injector.logLevel | default "info" }}
AGENT_INJECT_LOG_FORMAT: {{ $injector.logFormat | default "standard" }}
AGENT_INJECT_VAULT_ADDR: {{ .Values.global.externalVaultAddr | default $injector.externalVaultAddr | default (include "vault.url" .) | quote }}
AGENT_INJECT_VAULT_AUTH_PATH: {{ $injector.authPath }}
AGENT_INJECT_VAULT_IMAGE: {{ include "vault.image" (list . $injector.agentImage) }}
AGENT_INJECT_REVOKE_ON_SHUTDOWN: {{ $injector.revokeOnShutdown | default false }}
{{- with $injector.certs }}
{{- if .secretName }}
AGENT_INJECT_TLS_CERT_FILE: /etc/webhook/certs/{{ .certName }}
AGENT_INJECT_TLS_KEY_FILE: /etc/webhook/certs/{{ .keyName }}
{{- else }}
AGENT_INJECT_TLS_AUTO: {{ include "vault.fullname" $ }}-agent-injector-cfg
AGENT_INJECT_TLS_AUTO_HOSTS: {{ list $service (printf "%s.%s" $service $namespace) (printf "%s.%s.svc" $service $namespace) | join "," }}
{{- end }}
{{- end }}
{{- if .Values.global.openshift }}
AGENT_INJECT_SET_SECURITY_CONTEXT: false
{{- end }}
{{- if and (semverCompare "< 1.29-0" .Capabilities.KubeVersion.Version) (not (hasKey ($injector.extraEnvironmentVars | default dict) "AGENT_INJECT_NATIVE_SIDE_CARS")) }}
AGENT_INJECT_NATIVE_SIDE_CARS: false
{{- end }}
{{- if $injector.metrics.enabled }}
AGENT_INJECT_TELEMETRY_PATH: /metrics
{{- end }}
{{- if include "vault.injectorsElect" . }}
AGENT_INJECT_USE_LEADER_ELECTOR: true
{{- end }}
{{- range $name, $value := dict "CPU_REQUEST" $defaults.cpuRequest "CPU_LIMIT" $defaults.cpuLimit "MEM_REQUEST" $defaults.memRequest "MEM_LIMIT" $defaults.memLimit "EPHEMERAL_REQUEST" $defaults.ephemeralRequest "EPHEMERAL_LIMIT" $defaults.ephemeralLimit "DEFAULT_TEMPLATE" $defaults.template "TEMPLATE_STATIC_SECRET_RENDER_INTERVAL" $defaults.templateConfig.staticSecretRenderInterval }}
{{- if $value }}
AGENT_INJECT_{{ $name }}: {{ $value | quote }}
{{- end }}
{{- end }}
AGENT_INJECT_TEMPLATE_CONFIG_EXIT_ON_RETRY_FAILURE: {{ $defaults.templateConfig.exitOnRetryFailure }}
{{- end -}}

{{/* "true" if the API server can select pods by their annotations. */}}
{{- define "vault.hasMatchConditions" -}}
{{- if semverCompare ">= 1.28-0" .Capabilities.KubeVersion.Version }}true{{ end -}}
{{- end -}}

{{/* Without match conditions, Fail would stop every pod of the cluster while the injector is down. */}}
{{- define "vault.failurePolicy" -}}
{{- $injector := .Values.injector -}}
{{- $default := include "vault.hasMatchConditions" . | empty | ternary "Ignore" "Fail" -}}
{{- ($injector.webhook).failurePolicy | default $injector.failurePolicy | default $default -}}
{{- end -}}

{{/* The fields that all webhooks of the injector share. The values outside `webhook` are those of older charts. */}}
{{- define "vault.webhookFields" -}}
{{- $injector := .Values.injector -}}
{{- $webhook := $injector.webhook | default dict -}}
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
{{- include "vault.field" (list . "namespaceSelector" ($webhook.namespaceSelector | default $injector.namespaceSelector)) }}
{{- include "vault.field" (list . "objectSelector" ($webhook.objectSelector | default $injector.objectSelector)) }}
{{- end -}}

{{/* "true" if the values specify a custom image. It may be a copy of vault-k8s, which needs more permissions. */}}
{{- define "vault.injectorIsOther" -}}
{{- with .Values.injector.image.repository }}{{ if not (include "vault.isVaults" .) }}true{{ end }}{{ end -}}
{{- end -}}

{{- define "vault.injectorEnvironment" -}}
{{- $injector := .Values.injector -}}
- name: AGENT_INJECT_LISTEN
  value: {{ printf ":%v" $injector.port | quote }}
{{- include "vault.variables" (include "vault.injectorSettings" . | fromYaml) }}
{{- $hasOwn := or $injector.externalVaultAddr (hasKey ($injector.extraEnvironmentVars | default dict) "AGENT_INJECT_VAULT_CACERT_BYTES") }}
{{- if and (include "vault.authoritySecret" .) (not $hasOwn) }}
- name: AGENT_INJECT_VAULT_CACERT_BYTES
  valueFrom:
    secretKeyRef:
      name: {{ include "vault.authoritySecret" . }}
      key: ca.crt
      optional: true
{{- end }}
{{- include "vault.variables" $injector.extraEnvironmentVars }}
{{- $fields := dict "POD_NAME" "metadata.name" }}
{{- if include "vault.injectorsElect" . }}{{ $_ := set $fields "NAMESPACE" "metadata.namespace" }}{{ end }}
{{- include "vault.podFields" $fields }}
{{- end -}}
