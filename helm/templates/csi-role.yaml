{{- if include "vault.isOn" (list . .Values.csi.enabled) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "vault.fullname" . }}-csi-provider-role
  namespace: {{ include "vault.namespace" . }}
  labels:
    {{- include "vault.labels" (list . "-csi-provider") | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
    resourceNames: [{{ include "vault.csiKey" . }}]
  # Kubernetes cannot restrict this verb by resource name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
{{- end }}
