{{/* The spec of a Job that connects to the store and to S3. The arguments are the root context, the subcommand and its arguments. */}}
{{- define "akkakv.s3Job" -}}
activeDeadlineSeconds: {{ int (first .).Values.backup.deadlineSeconds }}
template:
  {{- include "akkakv.s3Pod" . | nindent 2 }}
{{- end }}

{{/* The template of such a pod, with the same arguments. */}}
{{- define "akkakv.s3Pod" -}}
{{- $root := first . }}{{ $arguments := rest . }}
{{- with $root.Values.backup -}}
metadata:
  {{- include "akkakv.jobPodMetadata" (list $root (first $arguments)) | nindent 2 }}
spec:
  {{- include "akkakv.pod" (list $root (.serviceAccountName | default (include "akkakv.serviceAccount" $root))) | nindent 2 }}
  restartPolicy: {{ has "--follow" $arguments | ternary "Always" "Never" }}
  containers:
    - name: {{ first $arguments }}
      {{- include "akkakv.container" $root | nindent 6 }}
      args:
        {{- toYaml $arguments | nindent 8 }}
        - --servers={{ include "akkakv.serviceAddress" $root }}
        {{- include "akkakv.tlsArguments" $root | nindent 8 }}
      env:
        - name: AKKAKV_AUTH
          {{- include "akkakv.password" $root | nindent 10 }}
        {{- if .caSecret }}
        - { name: SSL_CERT_FILE, value: /etc/akkakv/s3/ca.crt }
        {{- end }}
        {{- range $name, $value := .env }}
        - { name: {{ quote $name }}, value: {{ quote $value }} }
        {{- end }}
      {{- with .existingSecret }}
      envFrom:
        - secretRef: { name: {{ quote . }} }
      {{- end }}
      {{- /* A replay of the archived log needs the memory of a server. */}}
      resources: {{ and .continuous (eq (first $arguments) "restore") | ternary $root.Values.resources .resources | toJson }}
      volumeMounts:
        {{- include "akkakv.mounts" $root | nindent 8 }}
        {{- if .caSecret }}
        - { name: s3, mountPath: /etc/akkakv/s3, readOnly: true }
        {{- end }}
  volumes:
    {{- include "akkakv.clientVolumes" $root | nindent 4 }}
    {{- with .caSecret }}
    - name: s3
      secret:
        secretName: {{ quote . }}
        items: [{ key: ca.crt, path: ca.crt }]
    {{- end }}
{{- end }}
{{- end }}
