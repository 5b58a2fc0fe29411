{{/* How values are read. */}}

{{/*
Renders a value that is YAML or a string with a YAML template. Takes a list: the context, the value.
*/}}
{{- define "vault.yaml" -}}
{{- $value := index . 1 -}}
{{- if kindIs "string" $value -}}{{- tpl $value (index . 0) -}}
{{- else if $value -}}{{- toYaml $value -}}
{{- end -}}
{{- end -}}

{{/*
A field with such a value, or nothing where the value is empty. Takes a list: the context, the field's name, the value.
*/}}
{{- define "vault.field" -}}
{{- $name := index . 1 -}}
{{- with include "vault.yaml" (list (index . 0) (index . 2)) | trim }}
{{ $name }}:
  {{- . | nindent 2 }}
{{- end -}}
{{- end -}}

{{/* "true" if a component is enabled; "-" follows global.enabled. Takes a list: the context, `enabled`. */}}
{{- define "vault.isOn" -}}
{{- $own := index . 1 | toString -}}
{{- if or (eq $own "true") (and (eq $own "-") (eq ((index . 0).Values.global.enabled | toString) "true")) -}}true{{- end -}}
{{- end -}}

{{/* How the server runs: "dev", "ha", "standalone", "external" (elsewhere), or "" (not at all). */}}
{{- define "vault.mode" -}}
{{- $server := .Values.server -}}
{{- if or .Values.injector.externalVaultAddr .Values.global.externalVaultAddr (not (include "vault.isOn" (list . $server.enabled))) -}}external
{{- else if eq ($server.dev.enabled | toString) "true" -}}dev
{{- else if eq ($server.ha.enabled | toString) "true" -}}ha
{{- else if has ($server.standalone.enabled | toString) (list "true" "-") -}}standalone
{{- end -}}
{{- end -}}

{{/* "true" if the server has services. */}}
{{- define "vault.hasService" -}}
{{- if and (ne (include "vault.mode" .) "external") (eq (.Values.server.service.enabled | toString) "true") -}}true{{- end -}}
{{- end -}}

{{/* "true" if the nodes use Raft storage. */}}
{{- define "vault.onRaft" -}}
{{- if and (eq (include "vault.mode" .) "ha") (eq (.Values.server.ha.raft.enabled | toString) "true") -}}true{{- end -}}
{{- end -}}

{{/* "true" if nodes have a volume for data. */}}
{{- define "vault.hasData" -}}
{{- if and (eq (.Values.server.dataStorage.enabled | toString) "true") (or (eq (include "vault.mode" .) "standalone") (include "vault.onRaft" .)) -}}true{{- end -}}
{{- end -}}

{{/* "true" if several injectors elect a leader to generate certificates. */}}
{{- define "vault.injectorsElect" -}}
{{- $injector := .Values.injector -}}
{{- if and (include "vault.isOn" (list . $injector.enabled)) (eq ($injector.leaderElector.enabled | toString) "true") (gt (int $injector.replicas) 1) -}}true{{- end -}}
{{- end -}}

{{- define "vault.replicas" -}}
{{- if ne (include "vault.mode" .) "ha" -}}1
{{- else if has (kindOf .Values.server.ha.replicas) (list "int" "int64" "float64") -}}{{- .Values.server.ha.replicas -}}
{{- else -}}3
{{- end -}}
{{- end -}}

{{/* Environment variables from a `NAME: value` map. */}}
{{- define "vault.variables" -}}
{{- range $name, $value := . }}
- name: {{ $name | replace "." "_" | upper | quote }}
  value: {{ $value | quote }}
{{- end }}
{{- end -}}

{{/* Timing and threshold fields of a probe. */}}
{{- define "vault.probeTimes" -}}
{{- range list "failureThreshold" "initialDelaySeconds" "periodSeconds" "successThreshold" "timeoutSeconds" }}
{{ . }}: {{ index $ . }}
{{- end }}
{{- end -}}

{{/* "true" for names of Vault's images, in any registry or mirror. Takes the repository. */}}
{{- define "vault.isVaults" -}}
{{- if regexMatch "^((docker\\.io/)?vault|(.*/)?library/vault|(.*/)?hashicorp[/_-]vault(-enterprise|-k8s|-csi-provider)?(-fips)?(-ubi)?)$" . -}}true{{- end -}}
{{- end -}}

{{/* `repository:tag`: Coffer's image where the values name none, or one of Vault. Takes a list: the context, the values of the image. */}}
{{- define "vault.image" -}}
{{- $image := index . 1 -}}
{{- if or (not $image.repository) (include "vault.isVaults" $image.repository) -}}
{{- $image = (index . 0).Values.global.image -}}
{{- end -}}
{{- printf "%s:%s" $image.repository ($image.tag | default "latest" | toString) -}}
{{- end -}}

{{/* `imagePullSecrets`, which are names or `name: …`. */}}
{{- define "vault.pullSecrets" -}}
{{- with .Values.global.imagePullSecrets -}}
imagePullSecrets:
{{- range . }}
  - name: {{ kindIs "string" . | ternary . (get (kindIs "map" . | ternary . dict) "name") }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* The security context from the values, else the default, except on OpenShift, which assigns its own.
Takes a list: the context, the value, the default. */}}
{{- define "vault.securityContext" -}}
{{- $given := include "vault.field" (list (index . 0) "securityContext" (index . 1)) -}}
{{- if $given -}}{{- $given -}}
{{- else if not (index . 0).Values.global.openshift -}}{{- include "vault.field" (list (index . 0) "securityContext" (index . 2)) -}}
{{- end -}}
{{- end -}}

{{/* The default security context of a container, which meets the `restricted` Pod Security level unless its pod's rules that out.
Takes a list: the context, the value of the pod's security context. */}}
{{- define "vault.restricted" -}}
{{- $pod := include "vault.yaml" . | fromYaml -}}
allowPrivilegeEscalation: false
{{- /* As root, the image's entrypoint needs capabilities to change its user. */}}
{{- if or (not $pod) $pod.runAsNonRoot $pod.runAsUser }}
capabilities: { drop: [ALL] }
{{- end }}
{{- if not $pod.seccompProfile }}
seccompProfile: { type: RuntimeDefault }
{{- end }}
{{- end -}}

{{/* The security context of each container that runs the server's image. */}}
{{- define "vault.serverSecurity" -}}
{{- $given := .Values.server.statefulSet.securityContext -}}
{{- include "vault.securityContext" (list . $given.container (include "vault.restricted" (list . $given.pod))) -}}
{{- end -}}

{{/* User and group IDs of a pod. Takes `uid` and `gid`. */}}
{{- define "vault.podIdentity" -}}
runAsNonRoot: true
runAsGroup: {{ .gid | default 1000 }}
runAsUser: {{ .uid | default 100 }}
fsGroup: {{ .gid | default 1000 }}
{{- end -}}
