{{- include "akkakv.resolve" . }}
{{- with .Values.backup }}
{{- if and .target .continuous }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "akkakv.metadata" (list $ "-backup") | nindent 2 }}
spec:
  replicas: 1
  # A server offers one backup at a time, so two pods would cancel each other's.
  strategy: { type: Recreate }
  selector:
    matchLabels:
      {{- include "akkakv.selector" $ | nindent 6 }}
      app.kubernetes.io/component: backup
  template:
    {{- include "akkakv.s3Pod" (list $ "backup" .target "--follow" (printf "--retain=%s" .retain)) | nindent 4 }}
{{- else if .target }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "akkakv.metadata" (list $ "-backup") | nindent 2 }}
spec:
  schedule: {{ quote .schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      {{- include "akkakv.s3Job" (list $ "backup" .target (printf "--keep=%d" (int .keep))) | nindent 6 }}
{{- end }}
{{- end }}
