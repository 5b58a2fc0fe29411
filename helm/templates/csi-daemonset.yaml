{{- if include "vault.isOn" (list . .Values.csi.enabled) }}
{{- $csi := .Values.csi }}
{{- $hasAgent := eq (include "vault.csiHasAgent" .) "true" }}
{{- $authority := include "vault.authoritySecret" . }}
{{- $seccomp := pick (include "vault.restricted" (list . $csi.daemonSet.securityContext.pod) | fromYaml) "seccompProfile" }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ include "vault.fullname" . }}-csi-provider
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels" (list . "-csi-provider") | nindent 4 }}
    {{- with $csi.daemonSet.extraLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- include "vault.field" (list . "annotations" $csi.daemonSet.annotations) | nindent 2 }}
spec:
  updateStrategy:
    type: {{ $csi.daemonSet.updateStrategy.type }}
    {{- with $csi.daemonSet.updateStrategy.maxUnavailable }}
    rollingUpdate:
      maxUnavailable: {{ . }}
    {{- end }}
  selector:
    matchLabels:
      {{- include "vault.selector" (list . "-csi-provider") | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "vault.selector" (list . "-csi-provider") | nindent 8 }}
        {{- with $csi.pod.extraLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- include "vault.field" (list . "annotations" $csi.pod.annotations) | nindent 6 }}
    spec:
      {{- include "vault.field" (list . "securityContext" $csi.daemonSet.securityContext.pod) | nindent 6 }}
      {{- with $csi.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      hostNetwork: {{ $csi.hostNetwork }}
      serviceAccountName: {{ include "vault.fullname" . }}-csi-provider
      {{- range list "tolerations" "nodeSelector" "affinity" }}
      {{- include "vault.field" (list $ . (get $csi.pod .)) | nindent 6 }}
      {{- end }}
      containers:
        - name: {{ include "vault.name" . }}-csi-provider
          {{- include "vault.field" (list . "resources" $csi.resources) | nindent 10 }}
          {{- /* DAC_OVERRIDE opens the agent's socket, which belongs to another user. */}}
          {{- $least := merge (dict "allowPrivilegeEscalation" false "capabilities" (dict "drop" (list "ALL") "add" (list "DAC_OVERRIDE"))) $seccomp }}
          {{- $default := .Values.global.openshift | ternary "privileged: true" $least }}
          {{- $given := include "vault.yaml" (list . ($csi.daemonSet.securityContext.container | default $default)) | fromYaml }}
          {{- /* The socket directory is owned by root, and the image runs as another user by default. */}}
          {{- include "vault.field" (list . "securityContext" (merge $given (dict "runAsUser" 0))) | nindent 10 }}
          image: {{ include "vault.image" (list . $csi.image) }}
          imagePullPolicy: {{ $csi.image.pullPolicy }}
          args:
            - --endpoint=/provider/vault.sock
            - --log-level={{ $csi.debug | ternary "debug" $csi.logLevel }}
            - --hmac-secret-name={{ include "vault.csiKey" . }}
            {{- with $csi.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          env:
            - name: VAULT_ADDR
              value: {{ $hasAgent | ternary "unix:///var/run/vault/agent.sock" (.Values.global.externalVaultAddr | default (include "vault.url" .)) | quote }}
            {{- if $authority }}
            - name: VAULT_CACERT
              value: /vault/authority/ca.crt
            {{- end }}
          volumeMounts:
            - name: providervol
              mountPath: /provider
            {{- if $hasAgent }}
            - name: agent-unix-socket
              mountPath: /var/run/vault
            {{- end }}
            {{- include "vault.csiAuthorityMount" . | nindent 12 }}
            {{- with $csi.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          startupProbe:
            httpGet:
              path: /health/ready
              port: 8080
            {{- include "vault.startupTimes" $csi.livenessProbe | nindent 12 }}
          {{- range $name := list "livenessProbe" "readinessProbe" }}
          {{ $name }}:
            httpGet:
              path: /health/ready
              port: 8080
            {{- include "vault.probeTimes" (get $csi $name) | nindent 12 }}
          {{- end }}
        {{- if $hasAgent }}
        - name: {{ include "vault.name" . }}-agent
          image: {{ include "vault.image" (list . $csi.agent.image) }}
          imagePullPolicy: {{ $csi.agent.image.pullPolicy }}
          {{- include "vault.field" (list . "resources" $csi.agent.resources) | nindent 10 }}
          {{- include "vault.field" (list . "securityContext" (merge (include "vault.yaml" (list . $csi.agent.securityContext.container) | fromYaml) (.Values.global.openshift | ternary dict $seccomp))) | nindent 10 }}
          command: [vault]
          args:
            - agent
            - -config=/etc/vault/config.hcl
            {{- with $csi.agent.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - containerPort: 8200
          env:
            {{- include "vault.variables" (dict "VAULT_LOG_LEVEL" $csi.agent.logLevel "VAULT_LOG_FORMAT" $csi.agent.logFormat) | nindent 12 }}
            {{- if $authority }}
            - name: VAULT_CACERT
              value: /vault/authority/ca.crt
            {{- end }}
          volumeMounts:
            - name: agent-config
              mountPath: /etc/vault/config.hcl
              subPath: config.hcl
              readOnly: true
            - name: agent-unix-socket
              mountPath: /var/run/vault
            {{- include "vault.csiAuthorityMount" . | nindent 12 }}
            {{- with $csi.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- end }}
      volumes:
        - name: providervol
          hostPath:
            path: {{ $csi.daemonSet.providersDir }}
        {{- if $hasAgent }}
        - name: agent-config
          configMap:
            name: {{ include "vault.fullname" . }}-csi-provider-agent-config
        - name: agent-unix-socket
          emptyDir:
            medium: Memory
        {{- end }}
        {{- if $authority }}
        - name: authority
          secret:
            secretName: {{ $authority }}
            items: [{ key: ca.crt, path: ca.crt }] # and not the key of the server
        {{- end }}
        {{- with $csi.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- include "vault.pullSecrets" . | nindent 6 }}
{{- end }}
