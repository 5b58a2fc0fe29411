{{- if include "vault.isOn" (list . .Values.injector.enabled) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "vault.fullname" . }}-agent-injector-clusterrole
  labels:
    {{- include "vault.labels" (list . "-agent-injector") | nindent 4 }}
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    {{- if include "vault.injectorIsOther" . }}
    verbs: [get, list, watch, patch]
    {{- else }}
    resourceNames: [{{ include "vault.fullname" . }}-agent-injector-cfg]
    verbs: [get, watch, patch]
    {{- end }}
  {{- if include "vault.injectorsElect" . }}
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  {{- end }}
{{- end }}
