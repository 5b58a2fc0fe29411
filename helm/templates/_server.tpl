{{/* Building blocks of the server pods. */}}

{{/* The configuration file: the template in the values for this mode, rendered. */}}
{{- define "vault.config" -}}
{{- $config := tpl (include "vault.configTemplate" .) . -}}
{{- $json := fromJson $config -}}
{{- /* For input that is not JSON, the result is empty or has an "Error" key. */ -}}
{{- if or (not $json) (and (hasKey $json "Error") (eq (len $json) 1)) -}}
{{- $config | trimSuffix "\n" -}}
{{- if not (regexMatch "(?m)^\\s*disable_mlock\\s*=" $config) }}
disable_mlock = true
{{- end -}}
{{- else -}}
{{- if not (hasKey $json "disable_mlock") -}}{{- $_ := set $json "disable_mlock" true -}}{{- end -}}
{{- mustToJson $json -}}
{{- end -}}
{{- end -}}

{{/* The configuration as the values have it, before it is rendered. */}}
{{- define "vault.configTemplate" -}}
{{- $server := .Values.server -}}
{{- $text := (get $server (include "vault.mode" .)).config -}}
{{- if include "vault.onRaft" . -}}{{- $text = $server.ha.raft.config -}}{{- end -}}
{{- if not (kindIs "string" $text) -}}
{{- fail "structured server config is not supported, value must be a string" -}}
{{- end -}}
{{- $text -}}
{{- end -}}

{{/* The configuration file without lines that are comments. Takes its text. */}}
{{- define "vault.withoutComments" -}}
{{- regexReplaceAll "(?m)^\\s*(#|//).*$" . "" -}}
{{- end -}}

{{/* "true" if the configuration, in HCL or JSON, stores data or the leader lock in Kubernetes objects. */}}
{{- define "vault.inKubernetes" -}}
{{- $config := include "vault.withoutComments" (include "vault.config" .) -}}
{{- if regexMatch "\\b(ha_)?(storage|backend)\"?[\\s:={]*\"kubernetes\"" $config -}}true{{- end -}}
{{- end -}}

{{/* "true" if a configuration change should create a new pod revision, including with `replaces_pods`. */}}
{{- define "vault.configMakesPods" -}}
{{- $config := include "vault.withoutComments" (include "vault.config" .) -}}
{{- if or .Values.server.includeConfigAnnotation (regexMatch "\\breplaces_pods\"?\\s*[:=]\\s*\"?true" $config) -}}true{{- end -}}
{{- end -}}

{{/* The start script of a pod. It substitutes variables in the configuration. */}}
{{- define "vault.script" -}}
{{- $start := "exec /usr/local/bin/docker-entrypoint.sh vault server" -}}
{{- if eq (include "vault.mode" .) "dev" -}}
{{ $start }} -dev {{ .Values.server.extraArgs }}
{{- else -}}
cp /vault/config/extraconfig-from-values.hcl /tmp/storageconfig.hcl
{{- if include "vault.inZones" . }}
if [ -n "${VAULT_REDUNDANCY_ZONE}" ]; then
  sed -Ei "s|VAULT_REDUNDANCY_ZONE|${VAULT_REDUNDANCY_ZONE}|g" /tmp/storageconfig.hcl
else
  echo "ERROR: this pod has no label topology.kubernetes.io/zone. Kubernetes 1.35 copies it from the pod's node: kubectl get nodes -L topology.kubernetes.io/zone" >&2
  exit 1
fi
{{- end }}
for name in HOST_IP POD_IP HOSTNAME API_ADDR TRANSIT_ADDR RAFT_ADDR; do
  eval "value=\${$name:-}"
  [ -z "$value" ] || sed -i "s|$name|$value|g" /tmp/storageconfig.hcl
done
{{ $start }} -config=/tmp/storageconfig.hcl {{ .Values.server.extraArgs }}
{{- end -}}
{{- end -}}

{{/* "true" if redundancy zones are enabled. Fails if other values conflict with them. */}}
{{- define "vault.inZones" -}}
{{- $key := "server.ha.raft.redundancyZones.enabled=true" -}}
{{- if eq (.Values.server.ha.raft.redundancyZones.enabled | toString) "true" -}}
{{- if semverCompare "< 1.35-0" .Capabilities.KubeVersion.Version -}}
{{- fail (printf "%s requires Kubernetes >= 1.35 (PodTopologyLabelsAdmission)" $key) -}}
{{- end -}}
{{- if ne (.Values.server.ha.enabled | toString) "true" -}}{{- fail (printf "%s requires server.ha.enabled=true" $key) -}}{{- end -}}
{{- if not (include "vault.onRaft" .) -}}{{- fail (printf "%s requires server.ha.raft.enabled=true" $key) -}}{{- end -}}
{{- $config := include "vault.withoutComments" (.Values.server.ha.raft.config | toString) -}}
{{- if not (regexMatch "autopilot_redundancy_zone\"?\\s*[=:]\\s*\"VAULT_REDUNDANCY_ZONE\"" $config) -}}
{{- fail (printf "%s requires 'autopilot_redundancy_zone = \"VAULT_REDUNDANCY_ZONE\"' in server.ha.raft.config (must not be commented out)" $key) -}}
{{- end -}}
true
{{- end -}}
{{- end -}}

{{/* Environment variables from pod fields. Takes a map of them. */}}
{{- define "vault.podFields" -}}
{{- range $name, $path := . }}
- name: {{ $name }}
  valueFrom:
    fieldRef:
      fieldPath: {{ $path }}
{{- end }}
{{- end -}}

{{- define "vault.environment" -}}
{{- $server := .Values.server -}}
{{- $scheme := include "vault.scheme" . -}}
{{- $fields := dict "HOST_IP" "status.hostIP" "POD_IP" "status.podIP" "HOSTNAME" "metadata.name" -}}
{{- $fields = merge $fields (dict "VAULT_K8S_POD_NAME" "metadata.name" "VAULT_K8S_NAMESPACE" "metadata.namespace") -}}
{{- if and (include "vault.onRaft" .) (eq ($server.ha.raft.setNodeId | toString) "true") -}}
{{- $_ := set $fields "VAULT_RAFT_NODE_ID" "metadata.name" -}}
{{- end -}}
{{- if include "vault.inZones" . -}}
{{- $_ := set $fields "VAULT_REDUNDANCY_ZONE" "metadata.labels['topology.kubernetes.io/zone']" -}}
{{- end -}}
{{- include "vault.podFields" $fields }}
- name: VAULT_ADDR
  value: "{{ $scheme }}://127.0.0.1:8200"
- name: VAULT_API_ADDR
  value: {{ $server.ha.apiAddr | default (printf "%s://$(POD_IP):8200" $scheme) }}
- name: VAULT_CLUSTER_ADDR
  value: {{ $server.ha.clusterAddr | default (printf "https://$(HOSTNAME).%s-internal:8201" (include "vault.fullname" .)) | quote }}
- name: SKIP_CHOWN
  value: "true"
- name: SKIP_SETCAP
  value: "true"
- name: HOME
  value: /home/vault
{{- if $server.holdDataFormat }}
- name: COFFER_HOLD_DATA_FORMAT
  value: "true"
{{- end }}
{{- with $server.reportedVersion }}
- name: COFFER_REPORTED_VERSION
  value: {{ . | quote }}
{{- end }}
{{- if $server.plugins }}
- name: COFFER_PLUGIN_DIRECTORY
  value: /vault/plugins/bin
{{- end }}
{{- with $server.logLevel }}
- name: VAULT_LOG_LEVEL
  value: {{ . | quote }}
{{- end }}
{{- with $server.logFormat }}
- name: VAULT_LOG_FORMAT
  value: {{ . | quote }}
{{- end }}
{{- if eq (include "vault.mode" .) "dev" }}
- name: VAULT_DEV_ROOT_TOKEN_ID
  value: {{ $server.dev.devRootToken | quote }}
- name: VAULT_DEV_LISTEN_ADDRESS
  value: "[::]:8200"
{{- else if include "vault.setsItselfUp" . }}
{{- include "vault.setUpEnvironment" . }}
{{- end }}
{{- with (include "vault.license" .) }}
- name: VAULT_LICENSE_PATH
  value: /vault/license/{{ . }}
{{- end }}
{{- include "vault.variables" $server.extraEnvironmentVars }}
{{- range $server.extraSecretEnvironmentVars }}
- name: {{ .envName }}
  valueFrom:
    secretKeyRef:
      name: {{ .secretName }}
      key: {{ .secretKey }}
{{- end }}
{{- end -}}

{{/* The key of the license Secret that Vault values files may specify. Coffer does not read it. */}}
{{- define "vault.license" -}}
{{- with .Values.server.enterpriseLicense }}{{ if .secretName }}{{ .secretKey }}{{ end }}{{ end -}}
{{- end -}}

{{/* "true" if the root file system is read-only, and the values mount nothing at /tmp. The start script and plugins write there. */}}
{{- define "vault.needsTmp" -}}
{{- $security := include "vault.yaml" (list . .Values.server.statefulSet.securityContext.container) | fromYaml -}}
{{- $needs := $security.readOnlyRootFilesystem -}}
{{- range include "vault.mounts" . | fromYamlArray -}}
{{- if eq (clean .mountPath) "/tmp" -}}{{- $needs = false -}}{{- end -}}
{{- end -}}
{{- if $needs -}}true{{- end -}}
{{- end -}}

{{- define "vault.volumes" -}}
{{- if ne (include "vault.mode" .) "dev" }}
- name: config
  configMap:
    name: {{ include "vault.fullname" . }}-config
{{- end }}
{{- range .Values.server.extraVolumes }}
- name: userconfig-{{ .name }}
  {{ .type }}:
    {{ eq .type "secret" | ternary "secretName" "name" }}: {{ .name }}
    defaultMode: {{ .defaultMode | default 420 }}
{{- end }}
{{- with .Values.server.volumes }}
{{ toYaml . }}
{{- end }}
{{- if include "vault.license" . }}
- name: vault-license
  secret:
    secretName: {{ .Values.server.enterpriseLicense.secretName }}
    defaultMode: 288
{{- end }}
{{- with .Values.server.tls.secretName }}
- name: tls
  secret:
    secretName: {{ . }}
{{- end }}
{{- if .Values.server.plugins }}
- { name: coffer-plugins, emptyDir: {} }
{{- end }}
{{- if include "vault.needsTmp" . }}
- { name: coffer-tmp, emptyDir: {} }
{{- end }}
- name: home
  emptyDir: {}
{{- end -}}

{{- define "vault.mounts" -}}
{{- $server := .Values.server -}}
{{- if and (eq ($server.auditStorage.enabled | toString) "true") (ne (include "vault.mode" .) "dev") }}
- name: audit
  mountPath: {{ $server.auditStorage.mountPath }}
{{- end }}
{{- if include "vault.hasData" . }}
- name: data
  mountPath: {{ $server.dataStorage.mountPath }}
{{- end }}
{{- if ne (include "vault.mode" .) "dev" }}
- name: config
  mountPath: /vault/config
{{- end }}
{{- range $server.extraVolumes }}
- name: userconfig-{{ .name }}
  readOnly: true
  mountPath: {{ .path | default "/vault/userconfig" }}/{{ .name }}
{{- end }}
{{- with $server.volumeMounts }}
{{ toYaml . }}
{{- end }}
{{- if include "vault.license" . }}
- name: vault-license
  mountPath: /vault/license
  readOnly: true
{{- end }}
{{- if $server.tls.secretName }}
- name: tls
  mountPath: /vault/tls
  readOnly: true
{{- end }}
{{- if $server.plugins }}
- { name: coffer-plugins, mountPath: /vault/plugins, readOnly: true }
{{- end }}
- name: home
  mountPath: /home/vault
{{- end -}}

{{/* A claim for a volume of each pod. Takes a list: the context, its name, its values. */}}
{{- define "vault.claim" -}}
{{- $storage := index . 2 }}
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata:
    name: {{ index . 1 }}
    {{- include "vault.field" (list (index . 0) "annotations" $storage.annotations) | nindent 4 }}
    {{- include "vault.field" (list (index . 0) "labels" $storage.labels) | nindent 4 }}
  spec:
    accessModes:
      - {{ $storage.accessMode | default "ReadWriteOnce" }}
    resources:
      requests:
        storage: {{ $storage.size }}
    {{- with $storage.storageClass }}
    storageClassName: {{ . }}
    {{- end }}
{{- end -}}

{{- define "vault.claims" -}}
{{- if ne (include "vault.mode" .) "dev" -}}
{{- if include "vault.hasData" . }}{{ include "vault.claim" (list . "data" .Values.server.dataStorage) }}{{ end }}
{{- if eq (.Values.server.auditStorage.enabled | toString) "true" }}{{ include "vault.claim" (list . "audit" .Values.server.auditStorage) }}{{ end }}
{{- end -}}
{{- end -}}

{{/* The action of a probe. Takes a list: the context, the probe's values. */}}
{{- define "vault.probeQuestion" -}}
{{- $probe := index . 1 -}}
{{- if $probe.execCommand -}}
exec:
  command:
    {{- toYaml $probe.execCommand | nindent 4 }}
{{- else -}}
httpGet:
  path: {{ $probe.path | quote }}
  port: {{ $probe.port }}
  scheme: {{ include "vault.scheme" (index . 0) | upper }}
{{- end }}
{{- include "vault.probeTimes" $probe }}
{{- end -}}
