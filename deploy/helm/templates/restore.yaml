{{- include "akkakv.resolve" . }}
{{- with .Values.restore }}
{{- if .source }}
{{- $job := list $ "restore" .source }}
{{- with .until }}{{ $job = append $job (printf "--until=%s" .) }}{{ end }}
{{- if .force }}{{ $job = append $job "--force" }}{{ end }}
{{- if .users }}{{ $job = append $job "--users" }}{{ end }}
# A pod may fail after its restore has taken effect. Another attempt would then discard the writes since, so there is none.
{{ include "akkakv.manualJob" (list $ "-restore" (printf "backoffLimit: 0\n%s" (include "akkakv.s3Job" $job))) }}
{{- end }}
{{- end }}
