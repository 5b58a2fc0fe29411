{{/* Values that contradict each other, one warning per line. Vault's chart accepts them, so none is an error. */}}
{{- define "vault.conflicts" -}}
{{- $server := .Values.server -}}
{{- $mode := include "vault.mode" . -}}
{{- $external := or .Values.global.externalVaultAddr .Values.injector.externalVaultAddr -}}
{{- range $other := list "dev" "ha" "standalone" }}
{{- if and (eq ((get $server $other).enabled | toString) "true") (ne $mode $other) (or $external (ne $mode "external")) }}
server.{{ $other }}.enabled has no effect, because {{ eq $mode "external" | ternary "externalVaultAddr" (printf "server.%s.enabled" $mode) }} is set.
{{- end }}
{{- end }}
{{- if not $mode }}
No server is deployed: server.standalone.enabled, server.ha.enabled and server.dev.enabled are all false.
{{- end }}
{{- if and (eq $mode "standalone") (eq ($server.ha.raft.enabled | toString) "true") }}
server.ha.raft.enabled has no effect without server.ha.enabled: one standalone node runs.
{{- end }}
{{- if has $mode (list "standalone" "ha") }}
{{- $config := include "vault.withoutComments" (include "vault.config" .) }}
{{- $plain := regexMatch "tls_disable\"?\\s*[:=]\\s*\"?(true|1)" $config }}
{{- $tls := contains "tls_cert_file" $config }}
{{- if and .Values.global.tlsDisable $tls (not $plain) }}
global.tlsDisable is true, but the configured listener uses TLS: probes and clients will fail.
{{- else if and (not .Values.global.tlsDisable) $plain (not $tls) }}
global.tlsDisable is false, but the configured listener has tls_disable: probes and clients will fail.
{{- else if and .Values.global.tlsDisable $server.tls.secretName (not $tls) }}
server.tls.secretName does not enable TLS while global.tlsDisable is true.
{{- end }}
{{- if and (regexMatch "\\bstorage\"?[\\s:={]*\"(raft|file)\"" $config) (not (include "vault.hasData" .)) (not $server.volumeMounts) }}
The data is lost with each pod: its volume needs server.dataStorage.enabled{{ if eq $mode "ha" }} and server.ha.raft.enabled{{ end }}.
{{- end }}
{{- range list "existingSecret" "config" }}
{{- if and (get $server.setUp .) (not $server.setUp.enabled) }}
server.setUp.{{ . }} has no effect while server.setUp.enabled is false.
{{- end }}
{{- end }}
{{- range $name := list "readinessProbe" "livenessProbe" }}
{{- $probe := get $server $name }}
{{- $failsOnSecondary := and (contains "sys/health" (toString $probe.path)) (not (contains "drsecondarycode" (toString $probe.path))) }}
{{- if and (($server.replication).service).enabled $probe.enabled (not $probe.execCommand) $failsOnSecondary }}
server.{{ $name }}.path fails on a DR secondary: add drsecondarycode=204.
{{- end }}
{{- end }}
{{- if and (not $server.preStop) (ge (int $server.preStopSleepSeconds) (int $server.terminationGracePeriodSeconds)) }}
server.preStopSleepSeconds uses up server.terminationGracePeriodSeconds: a node has no time to shut down.
{{- end }}
{{- end }}
{{- $replicas := int (include "vault.replicas" .) }}
{{- if and (include "vault.onRaft" .) (gt $replicas 1) (ge (mul 2 (int $server.ha.disruptionBudget.maxUnavailable)) $replicas) }}
server.ha.disruptionBudget.maxUnavailable is at least half of server.ha.replicas: a drain can lose quorum.
{{- end }}
{{- end -}}

{{/* Reasons why pods may not get the intended image, one per line. A post-renderer may still replace a name. */}}
{{- define "vault.imageWarnings" -}}
{{- $values := .Values -}}
{{- range $key, $image := dict "global.image" $values.global.image "server.image" $values.server.image "injector.image" $values.injector.image "injector.agentImage" $values.injector.agentImage "csi.image" $values.csi.image "csi.agent.image" $values.csi.agent.image }}
{{- $name := include "vault.image" (list $ $image) }}
{{- if or $image.repository (eq $key "global.image") }}
{{- if not (regexMatch "^(([\\w.-]+|\\[[0-9a-fA-F:]+\\])(:\\d+)?/)?[a-z0-9][a-z0-9._-]*(/[a-z0-9][a-z0-9._-]*)*(:\\w[\\w.-]*)?(@\\w+:[0-9a-f]+)?$" $name) }}
{{ $key }} gives the invalid image name {{ quote $name }}: `repository` is lowercase, without a scheme or tag.
{{- end }}
{{- else if $image.tag }}
{{ $key }}.tag has no effect without {{ $key }}.repository. Set global.image.tag.
{{- end }}
{{- if and (hasPrefix "localhost/" $name) (eq (toString $image.pullPolicy) "Always") }}
{{ $key }}.pullPolicy is Always, but {{ $name }} is in no registry. Set global.image.repository.
{{- end }}
{{- end }}
{{- range (include "vault.pullSecrets" . | fromYaml).imagePullSecrets }}
{{- if not (lookup "v1" "Secret" (include "vault.namespace" $) (toString .name)) }}
global.imagePullSecrets names the Secret {{ .name }}, which was not found in the namespace {{ include "vault.namespace" $ }}.
{{- end }}
{{- end }}
{{- end -}}
