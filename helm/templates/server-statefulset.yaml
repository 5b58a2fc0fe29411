{{- $mode := include "vault.mode" . -}}
{{- $server := .Values.server -}}
{{- if not (has $mode (list "external" "")) -}}
{{- include "vault.checkUpgrade" . -}}
{{- include "vault.checkTls" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "vault.fullname" . }}
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels" (list . "") | nindent 4 }}
  {{- include "vault.field" (list . "annotations" $server.statefulSet.annotations) | nindent 2 }}
spec:
  serviceName: {{ include "vault.fullname" . }}-internal
  # Nodes discover each other, so no pod waits for the previous one.
  podManagementPolicy: Parallel
  replicas: {{ include "vault.replicas" . }}
  updateStrategy:
    type: {{ $server.updateStrategyType }}
  {{- if semverCompare ">= 1.23-0" .Capabilities.KubeVersion.Version }}
  {{- include "vault.field" (list . "persistentVolumeClaimRetentionPolicy" $server.persistentVolumeClaimRetentionPolicy) | nindent 2 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "vault.selector" (list . "") | nindent 6 }}
      component: server
  template:
    metadata:
      labels:
        helm.sh/chart: {{ include "vault.chart" . }}
        {{- include "vault.selector" (list . "") | nindent 8 }}
        component: server
        {{- with $server.extraLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- if and (ne $mode "dev") (include "vault.configMakesPods" .) }}
        vault.hashicorp.com/config-checksum: {{ include "vault.config" . | sha256sum }}
        {{- end }}
        {{- include "vault.yaml" (list . $server.annotations) | nindent 8 }}
    spec:
      {{- if ne $mode "dev" }}
      {{- range list "affinity" "topologySpreadConstraints" "tolerations" "nodeSelector" }}
      {{- include "vault.field" (list $ . (get $server .)) | nindent 6 }}
      {{- end }}
      {{- end }}
      {{- with $server.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ $server.terminationGracePeriodSeconds }}
      serviceAccountName: {{ include "vault.serviceAccount.name" . }}
      {{- if $server.shareProcessNamespace }}
      shareProcessNamespace: true
      {{- end }}
      {{- include "vault.securityContext" (list . $server.statefulSet.securityContext.pod (include "vault.podIdentity" $server)) | nindent 6 }}
      {{- if not .Values.global.openshift }}
      hostNetwork: {{ $server.hostNetwork }}
      {{- end }}
      volumes:
        {{- include "vault.volumes" . | nindent 8 }}
      {{- include "vault.field" (list . "hostAliases" $server.hostAliases) | nindent 6 }}
      {{- with include "vault.initContainers" . }}
      initContainers:
        {{- . | nindent 8 }}
      {{- end }}
      containers:
        - name: vault
          {{- include "vault.field" (list . "resources" $server.resources) | nindent 10 }}
          image: {{ include "vault.image" (list . $server.image) }}
          imagePullPolicy: {{ $server.image.pullPolicy }}
          command: [/bin/sh, -ec]
          args:
            - |
              {{- include "vault.script" . | nindent 14 }}
          {{- include "vault.serverSecurity" . | nindent 10 }}
          env:
            {{- include "vault.uniqueVariables" (list . "StatefulSet" "" (include "vault.environment" .)) | nindent 12 }}
          volumeMounts:
            {{- include "vault.mounts" . | nindent 12 }}
            {{- if include "vault.needsTmp" . }}
            - { name: coffer-tmp, mountPath: /tmp }
            {{- end }}
          ports:
            - containerPort: 8200
              name: {{ include "vault.scheme" . }}
            - containerPort: 8201
              name: https-internal
            - containerPort: 8202
              name: {{ include "vault.scheme" . }}-rep
            {{- with $server.extraPorts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if $server.readinessProbe.enabled }}
          readinessProbe:
            {{- $ready := deepCopy $server.readinessProbe }}
            {{- if ($server.replication).readyWhileStale }}
            {{- if or $ready.execCommand (not (contains "sys/health" (toString $ready.path))) }}
            {{- fail "server.replication.readyWhileStale needs a server.readinessProbe.path with sys/health" }}
            {{- end }}
            {{- $_ := set $ready "path" (printf "%s%sstalecode=204" $ready.path (contains "?" $ready.path | ternary "&" "?")) }}
            {{- end }}
            {{- include "vault.probeQuestion" (list . $ready) | nindent 12 }}
          {{- end }}
          {{- if $server.livenessProbe.enabled }}
          livenessProbe:
            {{- include "vault.probeQuestion" (list . $server.livenessProbe) | nindent 12 }}
          startupProbe:
            {{- $startup := merge (include "vault.startupTimes" $server.livenessProbe | fromYaml) (pick $server.livenessProbe "execCommand" "port") }}
            {{- include "vault.probeQuestion" (list . (set $startup "path" (include "vault.startupPath" $server))) | nindent 12 }}
          {{- end }}
          lifecycle:
            preStop:
              exec:
                command:
                  {{- if $server.preStop }}
                  {{- toYaml $server.preStop | nindent 18 }}
                  {{- else }}
                  # Lets traffic drain before the server receives SIGTERM.
                  {{- list "/bin/sh" "-c" (printf "sleep %v" $server.preStopSleepSeconds) | toYaml | nindent 18 }}
                  {{- end }}
            {{- with $server.postStart }}
            postStart:
              exec:
                command:
                  {{- toYaml . | nindent 18 }}
            {{- end }}
        {{- with $server.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- include "vault.pullSecrets" . | nindent 6 }}
  {{- with include "vault.claims" . }}
  volumeClaimTemplates:
    {{- . | nindent 4 }}
  {{- end }}
{{- end }}
