{{- $name := include "gradmill.name" . }}
{{- $secret := include "gradmill.secretName" . }}
{{- $ha := .Values.highAvailability }}
{{- $options := mergeOverwrite (include "gradmill.coordinatorOptions" . | fromYaml) .Values.coordinator.options }}
apiVersion: apps/v1
kind: {{ $ha.enabled | ternary "Deployment" "StatefulSet" }}
metadata:
  name: {{ $name }}-coordinator
  labels: {{- include "gradmill.labels" . | nindent 4 }}
spec:
  {{- if $ha.enabled }}
  replicas: 2
  # A rolling update would wait forever for the standby to become ready, and would mix versions on one database.
  strategy: {type: Recreate}
  {{- else }}
  replicas: 1
  serviceName: {{ $name }}
  # With the default policy, an upgrade cannot replace a pod that never became ready.
  podManagementPolicy: Parallel
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: {{ quote .Values.persistence.size }}}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
  selector:
    matchLabels: {{- include "gradmill.selector" . | nindent 6 }}
      app.kubernetes.io/component: coordinator
  template:
    metadata:
      labels: {{- include "gradmill.labels" . | nindent 8 }}
        app.kubernetes.io/component: coordinator
      annotations: {{ toJson .Values.coordinator.podAnnotations }}
    spec: {{- include "gradmill.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}-coordinator
      automountServiceAccountToken: {{ .Values.autoscaling.enabled }}
      nodeSelector: {{ toJson .Values.coordinator.nodeSelector }}
      tolerations: {{ toJson .Values.coordinator.tolerations }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "gradmill.selector" . | nindent 14 }}
              app.kubernetes.io/component: coordinator
      containers:
        - name: coordinator
          {{- include "gradmill.container" . | nindent 10 }}
          command: [gradmill-coordinator, "9000", {{ .Values.coordinator.policy }}]
          args: {{- include "gradmill.arguments" $options | trim | nindent 12 }}
          env:
            - name: GRADMILL_COORDINATOR_NODE_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ $secret }}, key: node-token}
            - name: GRADMILL_COORDINATOR_ADMIN_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ $secret }}, key: admin-token}
            {{- range .Values.coordinator.env }}
            - {{ toJson . }}
            {{- end }}
          {{- with $ha.existingSecret }}
          envFrom:
            - secretRef: {name: {{ . }}}
          {{- end }}
          ports:
            - {name: rpc, containerPort: 9000}
            - {name: https, containerPort: 9080}
          startupProbe:
            httpGet: {scheme: HTTPS, port: https, path: /livez}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 600
          livenessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /livez}
            timeoutSeconds: 5
            failureThreshold: 6
          # The period adds to the failover time.
          readinessProbe:
            httpGet: {scheme: HTTPS, port: https, path: /readyz}
            periodSeconds: 1
            timeoutSeconds: 5
          resources: {{ toJson .Values.coordinator.resources }}
          volumeMounts:
            - {name: ca, mountPath: /etc/gradmill/ca, readOnly: true}
            - {name: state, mountPath: /var/lib/gradmill}
            - {name: scratch, mountPath: /tmp}
            - {name: scratch, mountPath: /var/tmp}
      volumes:
        - name: ca
          secret:
            secretName: {{ $secret }}
            defaultMode: 0440
            items:
              - {key: ca.crt, path: ca.crt}
              - {key: ca.key, path: ca.key}
        - {name: scratch, emptyDir: {}}
        {{- if $ha.enabled }}
        - {name: state, emptyDir: {}}
        {{- end }}
