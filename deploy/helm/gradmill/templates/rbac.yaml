{{- $name := include "gradmill.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-coordinator
  labels: {{- include "gradmill.labels" . | nindent 4 }}
{{- if and .Values.autoscaling.enabled .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-autoscaler
  labels: {{- include "gradmill.labels" . | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [deployments/scale]
    resourceNames: [{{ $name }}-node]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-autoscaler
  labels: {{- include "gradmill.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-autoscaler}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-coordinator, namespace: {{ quote .Release.Namespace }}}
{{- end }}
