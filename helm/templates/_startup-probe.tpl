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
