{{- $service := .Values.server.replication.service }}
{{- if $service.enabled }}
{{- if not (and (eq (include "vault.mode" .) "ha") (eq (.Values.server.ha.raft.enabled | toString) "true")) }}
{{- fail "server.replication.service needs server.ha.raft.enabled and server.ha.enabled: DR replication works between Raft clusters" }}
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "vault.fullname" . }}-replication
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels.versioned" (list . "-replication") | nindent 4 }}
  {{- include "vault.field" (list . "annotations" $service.annotations) | nindent 2 }}
spec:
  type: {{ $service.type }}
  {{- include "vault.field" (list . "loadBalancerSourceRanges" $service.loadBalancerSourceRanges) | nindent 2 }}
  # A custom readiness probe may fail on a DR secondary, which the primary must still reach.
  publishNotReadyAddresses: true
  ports:
    - name: https-internal
      port: {{ $service.port }}
      targetPort: 8201
      {{- with $service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
  selector:
    {{- include "vault.selector" (list . "") | nindent 4 }}
    component: server
    vault-active: "true"
{{- end }}
