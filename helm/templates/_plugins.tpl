{{/* The init containers of a server pod: the download of server.plugins, then those from the values. */}}
{{- define "vault.initContainers" -}}
{{- $server := .Values.server -}}
{{- if $server.plugins -}}
{{- if and (ne (include "vault.mode" .) "dev") (contains "plugin_directory" (include "vault.withoutComments" (include "vault.config" .))) -}}
{{- fail "server.plugins sets the plugin directory: remove plugin_directory from the configuration" -}}
{{- end -}}
- name: coffer-plugins
  image: {{ include "vault.image" (list . $server.image) }}
  imagePullPolicy: {{ $server.image.pullPolicy }}
  command: [coffer-fetch-plugins, /vault/plugins/bin]
  args:
    {{- range $server.plugins }}
    {{- list .name .sha256 .url | toYaml | nindent 4 }}
    {{- end }}
  env:
    {{- include "vault.variables" (merge (dict) ($server.extraEnvironmentVars | default dict) (dict "NODE_USE_ENV_PROXY" "1" "NODE_USE_SYSTEM_CA" "1")) | nindent 4 }}
  volumeMounts:
    - { name: coffer-plugins, mountPath: /vault/plugins }
    {{- include "vault.yaml" (list . $server.volumeMounts) | nindent 4 }}
  {{- include "vault.field" (list . "resources" $server.resources) | nindent 2 }}
  {{- include "vault.serverSecurity" . | nindent 2 }}
{{ end -}}
{{- include "vault.yaml" (list . $server.extraInitContainers) | trim -}}
{{- end -}}
