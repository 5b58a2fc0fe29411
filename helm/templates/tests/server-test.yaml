{{- if not (has (include "vault.mode" .) (list "external" "")) }}
{{- $server := .Values.server }}
# `helm test`: the server responds, whether sealed or not.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "vault.fullname" . }}-server-test
  namespace: {{ include "vault.namespace" . }}
  {{- include "vault.field" (list . "labels" $server.extraLabels) | nindent 2 }}
  annotations:
    helm.sh/hook: test
spec:
  restartPolicy: Never
  {{- include "vault.securityContext" (list . $server.statefulSet.securityContext.pod (include "vault.podIdentity" $server)) | nindent 2 }}
  {{- include "vault.pullSecrets" . | nindent 2 }}
  containers:
    - name: {{ .Release.Name }}-server-test
      image: {{ include "vault.image" (list . $server.image) }}
      imagePullPolicy: {{ $server.image.pullPolicy }}
      {{- include "vault.serverSecurity" . | nindent 6 }}
      command: [/bin/sh, -c]
      args:
        - |
          for attempt in 1 2 3 4 5 6 7 8 9 10; do
            vault status
            # 2: sealed.
            case $? in 0 | 2) exit 0 ;; esac
            sleep 5
          done
          exit 1
      env:
        {{- $variables := print (include "vault.variables" (dict "VAULT_ADDR" (include "vault.url" .))) (include "vault.variables" $server.extraEnvironmentVars) }}
        {{- include "vault.uniqueVariables" (list . "StatefulSet" "" $variables) | nindent 8 }}
      {{- include "vault.field" (list . "volumeMounts" $server.volumeMounts) | nindent 6 }}
  {{- include "vault.field" (list . "volumes" $server.volumes) | nindent 2 }}
{{- end }}
