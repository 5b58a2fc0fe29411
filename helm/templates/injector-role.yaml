{{- if include "vault.injectorsElect" . }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "vault.fullname" . }}-agent-injector-leader-elector-role
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels" (list . "-agent-injector") | nindent 4 }}
{{- if not (include "vault.injectorIsOther" .) }}
# Coffer's injectors need no leader election. Access to Secrets would include the seal key.
rules: []
{{- else }}
rules:
  - apiGroups: [""]
    resources: [secrets, configmaps]
    verbs: [create, get, watch, list, update]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, patch, delete]
{{- end }}
{{- end }}
