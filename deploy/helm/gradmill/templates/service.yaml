# Only the leading coordinator is ready, so this Service follows the leader.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "gradmill.name" . }}
  labels: {{- include "gradmill.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "gradmill.selector" . | nindent 4 }}
    app.kubernetes.io/component: coordinator
  ports:
    - {name: rpc, port: 9000, targetPort: rpc}
    - {name: https, port: 9080, targetPort: https}
