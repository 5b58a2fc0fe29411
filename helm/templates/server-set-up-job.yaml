{{- define "vault.setUpJobPod" -}}
{{- $server := .Values.server -}}
metadata:
  labels:
    {{- /* A mesh's sidecar would keep the Job from completing. */}}
    {{- $own := set (include "vault.selector" (list . "-set-up") | fromYaml) "sidecar.istio.io/inject" "false" }}
    {{- merge $own ($server.extraLabels | default dict) | toYaml | nindent 4 }}
  annotations:
    linkerd.io/inject: disabled
spec:
  restartPolicy: OnFailure
  serviceAccountName: {{ include "vault.setUpSecret" . }}
  {{- range list "tolerations" "nodeSelector" }}
  {{- include "vault.field" (list $ . (get $server .)) | nindent 2 }}
  {{- end }}
  {{- with $server.priorityClassName }}
  priorityClassName: {{ . }}
  {{- end }}
  {{- include "vault.securityContext" (list . $server.statefulSet.securityContext.pod (include "vault.podIdentity" $server)) | nindent 2 }}
  {{- include "vault.pullSecrets" . | nindent 2 }}
  containers:
    - name: set-up
      image: {{ include "vault.image" (list . $server.image) }}
      imagePullPolicy: {{ $server.image.pullPolicy }}
      {{- include "vault.serverSecurity" . | nindent 6 }}
      resources:
        requests: { cpu: 50m, memory: 64Mi }
        limits: { cpu: 500m, memory: 256Mi }
      env:
        - name: SECRET_NAME
          value: {{ include "vault.setUpSecret" . }}
        - name: NODE_EXTRA_CA_CERTS
          value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
      command: [/usr/lib/coffer/node_modules/node/bin/node, --input-type=module, --eval]
      args:
        - |
          {{- .Files.Get "files/fill-secret.mjs" | nindent 10 }}
{{- end -}}

{{- if and (include "vault.createsSetUpSecret" .) (not (include "vault.hasClusterAccess" .)) }}
{{- $name := include "vault.setUpSecret" . }}
{{- $namespace := include "vault.namespace" . }}
{{- $labels := include "vault.labels" (list . "-set-up") }}
{{- $pod := include "vault.setUpJobPod" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $name }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ $namespace }}
{{- $policy := .Values.server.networkPolicy }}
{{- if and (eq (toString $policy.enabled) "true") $policy.egress }}
---
# Where egress is denied by default, the Job reaches the API server by the servers' rules.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "vault.selector" (list . "-set-up") | nindent 6 }}
  {{- include "vault.field" (list . "egress" $policy.egress) | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  # A Job's pod cannot be changed, so another pod needs another name.
  name: {{ $name | trunc 54 | trimSuffix "-" }}-{{ sha256sum $pod | trunc 8 }}
  namespace: {{ $namespace }}
  labels:
    {{- $labels | nindent 4 }}
  annotations:
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
spec:
  ttlSecondsAfterFinished: 600
  template:
    {{- $pod | nindent 4 }}
{{- end }}
