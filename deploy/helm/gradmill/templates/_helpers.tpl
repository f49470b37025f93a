{{/* The prefix of all names. A StatefulSet's name has at most 52 characters, including "-coordinator". */}}
{{- define "gradmill.name" -}}
{{ contains "gradmill" .Release.Name | ternary .Release.Name (print .Release.Name "-gradmill") | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "gradmill.secretName" -}}
{{ .Values.credentials.existingSecret | default (include "gradmill.name" .) }}
{{- end }}

{{- define "gradmill.selector" -}}
app.kubernetes.io/name: gradmill
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "gradmill.labels" -}}
{{ include "gradmill.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Turns a map of options into list items. toJson keeps large numbers out of scientific notation. */}}
{{- define "gradmill.arguments" -}}
{{- range $name, $value := . }}
{{- if not (kindIs "bool" $value) }}
- {{ printf "--%s=%s" $name (kindIs "string" $value | ternary $value (toJson $value)) | quote }}
{{- else if $value }}
- --{{ $name }}
{{- end }}
{{- end }}
{{- end }}

{{/* The fields that all pods share. */}}
{{- define "gradmill.pod" -}}
# Service links would set GRADMILL_* variables, which the servers read as options.
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "gradmill.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The coordinator's options, as a YAML map. */}}
{{- define "gradmill.coordinatorOptions" -}}
{{- $name := include "gradmill.name" . }}
{{- $host := print $name "." .Release.Namespace }}
host: 0.0.0.0
advertise: {{ $host }}.svc
http: 0.0.0.0:9080
http-hosts: {{ concat (list $name $host (print $host ".svc.cluster.local")) .Values.coordinator.hosts | join "," }}
auto-tls: true
ca-cert: /etc/gradmill/ca/ca.crt
ca-key: /etc/gradmill/ca/ca.key
# The coordinator must own this directory, and the volume's root belongs to root.
state-dir: /var/lib/gradmill/state
{{- with .Values.highAvailability }}
{{- if .enabled }}
{{- if regexMatch "://[^/@]*:[^@]*@|password=" .database }}
{{- fail "highAvailability.database must not contain a password; put PGPASSWORD in highAvailability.existingSecret" }}
{{- end }}
database: {{ required "set highAvailability.database to postgresql://USER@HOST/NAME" .database | quote }}
blobs: {{ required "set highAvailability.blobs to s3://BUCKET" .blobs | quote }}
{{- else if or .database .blobs }}
{{- fail "highAvailability.database and highAvailability.blobs require highAvailability.enabled=true" }}
{{- end }}
{{- end }}
{{- with .Values.autoscaling }}
{{- if .enabled }}
{{- if gt (int .minNodes) (int .maxNodes) }}
{{- fail "autoscaling.minNodes must not exceed autoscaling.maxNodes" }}
{{- end }}
autoscale: kubernetes
kubernetes-deployment: {{ $name }}-node
min-nodes: {{ .minNodes }}
max-nodes: {{ .maxNodes }}
node-slots: {{ $.Values.nodes.slots }}
scale-down-after: {{ quote .scaleDownAfter }}
{{- end }}
{{- end }}
{{- end }}
