{{/* Self-initialization and auto-unseal. */}}

{{/* "true" if the chart provides a seal key and an admin user. */}}
{{- define "vault.setsItselfUp" -}}
{{- if and .Values.server.setUp.enabled (has (include "vault.mode" .) (list "standalone" "ha")) -}}true{{- end -}}
{{- end -}}

{{- define "vault.setUpSecret" -}}
{{- .Values.server.setUp.existingSecret | default (printf "%s-set-up" (include "vault.fullname" .)) -}}
{{- end -}}

{{/* "true" if the configuration, or a value such as a hook or a sidecar, reads that Secret. */}}
{{- define "vault.usesSetUpSecret" -}}
{{- if include "vault.setsItselfUp" . -}}
{{- $text := print (include "vault.withoutComments" (include "vault.config" .)) (omit .Values.server "ha" "standalone" "setUp" | toJson) -}}
{{- if regexMatch "COFFER_SEAL_KEY|COFFER_ADMIN_PASSWORD|-set-up\\b|vault\\.setUpSecret" $text -}}true{{- end -}}
{{- end -}}
{{- end -}}

{{/*
"true" if the chart creates that Secret. A configuration file that the chart does not render may read it too. Then it
is created only with cluster access, where an unused key does no harm.
*/}}
{{- define "vault.createsSetUpSecret" -}}
{{- if and (include "vault.setsItselfUp" .) (not .Values.server.setUp.existingSecret) -}}
{{- if include "vault.usesSetUpSecret" . -}}
true
{{- else if contains "-config" (toString .Values.server.extraArgs) -}}
{{- include "vault.hasClusterAccess" . -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Optional where the chart sees no use: a configuration file that it does not render may still read them. */}}
{{- define "vault.setUpEnvironment" -}}
{{- $secret := include "vault.setUpSecret" . -}}
{{- range $name, $key := dict "COFFER_SEAL_KEY" "seal-key" "COFFER_ADMIN_PASSWORD" "admin-password" }}
- name: {{ $name }}
  valueFrom:
    secretKeyRef:
      name: {{ $secret }}
      key: {{ $key }}
      {{- if not (include "vault.usesSetUpSecret" $) }}
      optional: true
      {{- end }}
{{- end }}
{{- end -}}

{{/* Configuration lines: the seal, and the requests that initialize a new cluster. */}}
{{- define "vault.setUp" -}}
{{- if include "vault.setsItselfUp" . -}}
seal "static" {
  current_key_id = "chart"
  current_key    = "env://COFFER_SEAL_KEY"
}

initialize "chart" {
  request "userpass" {
    operation = "update"
    path      = "sys/auth/userpass"
    data      = { type = "userpass" }
    allow_failure = true # it may already exist if leadership changed during initialization
  }
  request "administrators" {
    operation = "update"
    path      = "sys/policies/acl/administrators"
    data      = { policy = "path \"*\" { capabilities = [\"create\", \"read\", \"update\", \"patch\", \"delete\", \"list\", \"sudo\"] }" }
  }
  request "admin" {
    operation = "update"
    path      = "auth/userpass/users/admin"
    data = {
      password       = { eval_source = "env", env_var = "COFFER_ADMIN_PASSWORD", require_present = true }
      token_policies = ["administrators"]
    }
  }
  request "pods" {
    operation = "update"
    path      = "sys/auth/kubernetes"
    data      = { type = "kubernetes" }
    allow_failure = true # it may already exist if leadership changed during initialization
  }
  request "cluster" {
    operation = "update"
    path      = "auth/kubernetes/config"
    data      = { kubernetes_host = "https://kubernetes.default.svc" }
  }
  request "secrets" {
    operation = "update"
    path      = "sys/mounts/secret"
    data      = { type = "kv", options = { version = "2" } }
    allow_failure = true # it may already exist if leadership changed during initialization
  }
}
{{- with .Values.server.setUp.config }}

{{ tpl . $ }}
{{- end }}
{{- end -}}
{{- end -}}

{{/* The listener: with TLS, its files are in the Secret `server.tls.secretName`. */}}
{{- define "vault.listener" -}}
listener "tcp" {
  address         = "[::]:8200"
  cluster_address = "[::]:8201"
  {{- if .Values.global.tlsDisable }}
  tls_disable     = true
  {{- else }}
  tls_cert_file   = "/vault/tls/tls.crt"
  tls_key_file    = "/vault/tls/tls.key"
  {{- end }}
  {{- $telemetry := .Values.serverTelemetry.serviceMonitor }}
  {{- if and (or $telemetry.enabled .Values.global.serverTelemetry.prometheusOperator) (not $telemetry.authorization) }}
  telemetry {
    unauthenticated_metrics_access = true
  }
  {{- end }}
}
{{- end -}}

{{/* For `storage "raft"`: each node tries to join all the others. */}}
{{- define "vault.retryJoin" -}}
{{- $service := printf "%s-internal" (include "vault.fullname" .) -}}
{{- range $number := until (int (include "vault.replicas" .)) }}
retry_join {
  leader_api_addr = "{{ include "vault.scheme" $ }}://{{ include "vault.fullname" $ }}-{{ $number }}.{{ $service }}:8200"
  {{- if not $.Values.global.tlsDisable }}
  leader_ca_cert_file = "/vault/tls/ca.crt"
  {{- end }}
}
{{- end }}
{{- end -}}

{{/* The Secret whose ca.crt the clients of this release trust: agents and the CSI provider. */}}
{{- define "vault.authoritySecret" -}}
{{- if not (or .Values.global.tlsDisable .Values.global.externalVaultAddr) }}{{ .Values.server.tls.secretName }}{{ end -}}
{{- end -}}
