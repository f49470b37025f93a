{{- $name := include "gradmill.name" . }}
{{- $options := dict "host" "0.0.0.0" "advertise" "$(POD_IP)" "name" "$(POD_NAME)" "join" (print $name ":9000") }}
{{- $options = mergeOverwrite $options (pick .Values.nodes "slots") .Values.nodes.options }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-node
  labels: {{- include "gradmill.labels" . | nindent 4 }}
spec:
  {{- /* The autoscaler owns this field; an upgrade that also set it would conflict. */}}
  {{- if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.nodes.replicas }}
  {{- end }}
  strategy:
    # Nodes often fill the cluster, which leaves no room for additional pods during an update.
    rollingUpdate: {maxSurge: 0, maxUnavailable: 50%}
  selector:
    matchLabels: {{- include "gradmill.selector" . | nindent 6 }}
      app.kubernetes.io/component: node
  template:
    metadata:
      labels: {{- include "gradmill.labels" . | nindent 8 }}
        app.kubernetes.io/component: node
      annotations: {{ toJson .Values.nodes.podAnnotations }}
    spec: {{- include "gradmill.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      nodeSelector: {{ toJson .Values.nodes.nodeSelector }}
      tolerations: {{ toJson .Values.nodes.tolerations }}
      containers:
        - name: node
          {{- include "gradmill.container" . | nindent 10 }}
          command: [gradmill-node, "9001", "0"]
          args: {{- include "gradmill.arguments" $options | trim | nindent 12 }}
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: GRADMILL_NODE_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ include "gradmill.secretName" . }}, key: node-token}
            {{- range .Values.nodes.env }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - {name: rpc, containerPort: 9001}
          # No Service leads to the nodes, so they need no readiness probe. The coordinator sends heartbeats.
          startupProbe:
            tcpSocket: {port: rpc}
            periodSeconds: 1
            failureThreshold: 600
          livenessProbe:
            tcpSocket: {port: rpc}
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{ toJson .Values.nodes.resources }}
          volumeMounts:
            - {name: scratch, mountPath: /tmp}
            - {name: scratch, mountPath: /var/tmp}
      volumes:
        - {name: scratch, emptyDir: {}}
