{{- if include "vault.isOn" (list . .Values.injector.enabled) }}
{{- $injector := .Values.injector }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "vault.fullname" . }}-agent-injector
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels" (list . "-agent-injector") | nindent 4 }}
    component: webhook
spec:
  replicas: {{ $injector.replicas }}
  {{- include "vault.field" (list . "strategy" $injector.strategy) | nindent 2 }}
  selector:
    matchLabels:
      {{- include "vault.selector" (list . "-agent-injector") | nindent 6 }}
      component: webhook
  template:
    metadata:
      labels:
        {{- include "vault.selector" (list . "-agent-injector") | nindent 8 }}
        component: webhook
        {{- with $injector.extraLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- include "vault.field" (list . "annotations" $injector.annotations) | nindent 6 }}
    spec:
      {{- range list "affinity" "topologySpreadConstraints" "tolerations" "nodeSelector" }}
      {{- include "vault.field" (list $ . (get $injector .)) | nindent 6 }}
      {{- end }}
      {{- with $injector.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      serviceAccountName: {{ include "vault.fullname" . }}-agent-injector
      {{- include "vault.securityContext" (list . $injector.securityContext.pod (include "vault.podIdentity" $injector)) | nindent 6 }}
      {{- if not .Values.global.openshift }}
      hostNetwork: {{ $injector.hostNetwork }}
      {{- end }}
      containers:
        - name: sidecar-injector
          {{- include "vault.field" (list . "resources" $injector.resources) | nindent 10 }}
          image: {{ include "vault.image" (list . $injector.image) }}
          imagePullPolicy: {{ $injector.image.pullPolicy }}
          {{- $restricted := include "vault.restricted" (list . $injector.securityContext.pod) | fromYaml }}
          {{- include "vault.securityContext" (list . $injector.securityContext.container (set $restricted "capabilities" (dict "drop" (list "ALL")))) | nindent 10 }}
          args: [agent-inject, "2>&1"]
          env:
            {{- include "vault.uniqueVariables" (list . "Deployment" "-agent-injector" (include "vault.injectorEnvironment" .)) | nindent 12 }}
          {{- range $name := list "livenessProbe" "readinessProbe" "startupProbe" }}
          {{ $name }}:
            httpGet:
              path: /health/ready
              port: {{ $injector.port }}
              scheme: HTTPS
            {{- include "vault.probeTimes" (get $injector $name) | nindent 12 }}
          {{- end }}
          {{- if not (include "vault.injectorIsOther" .) }}
          lifecycle:
            preStop:
              exec:
                # The API server sees the shutdown late, and a pod whose review fails starts without its secrets.
                command: [sleep, "5"]
          {{- end }}
          {{- if $injector.certs.secretName }}
          volumeMounts:
            - name: webhook-certs
              mountPath: /etc/webhook/certs
              readOnly: true
          {{- end }}
      {{- with $injector.certs.secretName }}
      volumes:
        - name: webhook-certs
          secret:
            secretName: {{ . | quote }}
      {{- end }}
      {{- include "vault.pullSecrets" . | nindent 6 }}
{{- end }}
