{{- $account := .Values.server.serviceAccount }}
{{- $isWanted := or (eq (.Values.server.enabled | toString) "true") (eq (.Values.global.enabled | toString) "true") }}
{{- $hasAccount := or (eq ($account.create | toString) "true") $account.name }}
{{- if and $isWanted $hasAccount (eq (.Values.server.authDelegator.enabled | toString) "true") }}
# Lets the server use the TokenReview API, which Kubernetes auth needs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "vault.fullname" . }}-server-binding
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: {{ include "vault.serviceAccount.name" . }}
    namespace: {{ include "vault.namespace" . }}
{{- if .Values.server.authDelegator.readServiceAccounts }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "vault.fullname" . }}-service-account-reader
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [serviceaccounts], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "vault.fullname" . }}-service-account-reader
  labels:
    {{- include "vault.labels.versioned" (list . "") | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "vault.fullname" . }}-service-account-reader
subjects:
  - kind: ServiceAccount
    name: {{ include "vault.serviceAccount.name" . }}
    namespace: {{ include "vault.namespace" . }}
{{- end }}
{{- end }}
