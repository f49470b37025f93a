{{- if not .Values.credentials.existingSecret }}
{{- $name := include "gradmill.name" . }}
{{- /* An upgrade keeps what exists, and generates only the missing keys. */}}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
{{- if not (hasKey $data "ca.crt") }}
{{- $ca := genCAWithKey "gradmill CA" 3650 (genPrivateKey "ecdsa") }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "ca.key" (b64enc $ca.Key) }}
{{- end }}
{{- /* A token pins the SHA-256 of the CA certificate's DER encoding. */}}
{{- $fingerprint := regexReplaceAll "-----[^-]+-----|\\s" (get $data "ca.crt" | b64dec) "" | b64dec | sha256sum }}
{{- range list "node-token" "admin-token" }}
{{- $data = merge $data (dict . (printf "gm1.%s.%s" $fingerprint (randAlphaNum 32) | b64enc)) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "gradmill.labels" . | nindent 4 }}
  annotations:
    # Like the data, the CA outlives the release, so that logins stay valid after a reinstallation.
    helm.sh/resource-policy: keep
data: {{- toYaml $data | nindent 2 }}
{{- end }}
