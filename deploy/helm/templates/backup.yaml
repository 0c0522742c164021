{{- with .Values.backup }}
{{- if .target }}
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
      activeDeadlineSeconds: {{ int .deadlineSeconds }}
      template:
        metadata:
          labels:
            {{- include "akkakv.selector" $ | nindent 12 }}
            app.kubernetes.io/component: backup
        spec:
          {{- include "akkakv.pod" $ | nindent 10 }}
          {{- with .serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "akkakv.container" $ | nindent 14 }}
              args:
                - backup
                - {{ quote .target }}
                - --keep={{ int .keep }}
                - --servers={{ include "akkakv.name" $ }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}:6379
                {{- include "akkakv.tlsArguments" $ | nindent 16 }}
              env:
                - name: AKKAKV_AUTH
                  {{- include "akkakv.password" $ | nindent 18 }}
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
              resources: {{ toJson .resources }}
              volumeMounts:
                {{- include "akkakv.mounts" $ | nindent 16 }}
                {{- if .caSecret }}
                - { name: s3, mountPath: /etc/akkakv/s3, readOnly: true }
                {{- end }}
          volumes:
            {{- include "akkakv.clientVolumes" $ | nindent 12 }}
            {{- with .caSecret }}
            - name: s3
              secret:
                secretName: {{ quote . }}
                items: [{ key: ca.crt, path: ca.crt }]
            {{- end }}
{{- end }}
{{- end }}
