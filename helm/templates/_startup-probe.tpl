{{/*
The timing of a startup probe: five minutes more than the liveness probe allows, because a start under a small CPU limit
is slow. Takes the values of the liveness probe.
*/}}
{{- define "vault.startupTimes" -}}
{{- $seconds := add 300 .initialDelaySeconds (mul .failureThreshold .periodSeconds) -}}
failureThreshold: {{ div $seconds 5 }}
initialDelaySeconds: 0
periodSeconds: 5
successThreshold: 1
timeoutSeconds: {{ max 3 .timeoutSeconds }}
{{- end -}}

{{/*
The path of the server's startup probe: that of the liveness probe, so that a node has time to catch up. But no pod is
ready before this probe passes, so it must pass on a sealed node if the readiness probe does. Takes the server's values.
*/}}
{{- define "vault.startupPath" -}}
{{- $ready := toString .readinessProbe.path -}}
{{- $readyIfServing := and .readinessProbe.enabled (hasPrefix "/v1/sys/health" $ready) (not (regexMatch "(sealed|uninit|haunhealthy)code" $ready)) -}}
{{- if and (hasPrefix "/v1/sys/health" (toString .livenessProbe.path)) (not $readyIfServing) -}}
/v1/sys/seal-status
{{- else -}}
{{ .livenessProbe.path }}
{{- end -}}
{{- end -}}
