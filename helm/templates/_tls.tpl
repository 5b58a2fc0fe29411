{{/* Checks that the servers use plain HTTP only by choice, and TLS only with a certificate. */}}
{{- define "vault.checkTls" -}}
{{- if ne (include "vault.mode" .) "dev" -}}
{{- if not (kindIs "bool" .Values.global.tlsDisable) }}{{ include "vault.checkTlsDefault" . }}{{ end -}}
{{- /* Rendered manifests may get their volume from another tool. */ -}}
{{- if include "vault.hasClusterAccess" . }}{{ with include "vault.certificateMissing" . }}{{ fail . }}{{ end }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The values do not set global.tlsDisable. A configuration with a listener of its own has made the choice. */}}
{{- define "vault.checkTlsDefault" -}}
{{- $choices := "set global.tlsDisable=false and server.tls.secretName for TLS, or global.tlsDisable=true for plain HTTP" -}}
{{- if and .Release.IsInstall (contains "vault.listener" (include "vault.configTemplate" .)) -}}
{{- fail (printf "global.tlsDisable is not set: %s, which sends tokens and secrets unencrypted. An existing release that is rendered with `helm template` stays as it is with global.tlsDisable=true" $choices) -}}
{{- end -}}
{{- $name := include "vault.fullname" . -}}
{{- with (lookup "apps/v1" "StatefulSet" (include "vault.namespace" .) $name).spec -}}
{{- range (first .template.spec.containers).ports -}}
{{- if eq .name "https" -}}
{{- fail (printf "the nodes of %s use TLS, and these values would turn it off: %s. Check `helm get values %s -n %s`" $name $choices $.Release.Name $.Release.Namespace) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The error to show if the configuration reads a certificate that no volume provides. */}}
{{- define "vault.certificateMissing" -}}
{{- $isRead := and (has (include "vault.mode" .) (list "standalone" "ha")) (contains "/vault/tls/tls.crt" (include "vault.config" .)) -}}
{{- if and $isRead (not (contains "/vault/tls" (include "vault.mounts" .))) -}}
server.tls.secretName: expected a Secret with tls.crt, tls.key and ca.crt, since the configuration reads /vault/tls/tls.crt
{{- end -}}
{{- end -}}
