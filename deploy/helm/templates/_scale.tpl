{{/*
Renders "true" if this revision may create the store: at an installation, unless there are volumes of servers that it does not start. Those
may hold the store.
*/}}
{{- define "akkakv.mayInit" -}}
{{- $mayInit := .Release.IsInstall }}
{{- $prefix := printf "data-%s-" (include "akkakv.name" .) }}
{{- if $mayInit }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
{{- if regexMatch (printf "^%s[0-9]+-[0-9]+$" $prefix) .metadata.name }}
{{- $position := trimPrefix $prefix .metadata.name | splitList "-" }}
{{- if or (ge (int (first $position)) (int $.Values.shards)) (gt (int (last $position)) (int $.Values.replicas)) }}
{{- $mayInit = false }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if $mayInit }}true{{ end }}
{{- end }}

{{/* The spec of a Job that runs `akkakv scale`. The arguments: the root context, options, and variables that come from ConfigMaps. */}}
{{- define "akkakv.scaleJob" -}}
{{- $root := index . 0 }}{{ $name := include "akkakv.name" $root -}}
activeDeadlineSeconds: {{ int $root.Values.scale.deadlineSeconds }}
# The program retries by itself, so its own failures are final. A pod that is evicted is replaced.
podFailurePolicy:
  rules:
    - { action: Ignore, onPodConditions: [{ type: DisruptionTarget, status: "True" }] }
    - { action: FailJob, onExitCodes: { operator: In, values: [1, 2] } }
template:
  metadata:
    labels:
      {{- include "akkakv.selector" $root | nindent 6 }}
      app.kubernetes.io/component: scale
  spec:
    {{- include "akkakv.pod" $root | nindent 4 }}
    restartPolicy: Never
    terminationGracePeriodSeconds: 1
    containers:
      - name: scale
        {{- include "akkakv.container" $root | nindent 8 }}
        args:
          - scale
          - --shards={{ $root.Values.shards }}
          - --replicas={{ $root.Values.replicas }}
          - --host={{ $name }}-{shard}-{id}.{{ include "akkakv.domain" $root }}
          - --cluster-port=4050
          - --client-port=6379
          - --http-port=8080
          - --sentinel-port=26379
          {{- include "akkakv.tlsArguments" $root | nindent 10 }}
          {{- toYaml (index . 1) | nindent 10 }}
        env:
          - name: AKKAKV_AUTH
            {{- include "akkakv.password" $root | nindent 12 }}
          {{- range $key, $map := index . 2 }}
          - name: {{ upper $key }}
            valueFrom:
              configMapKeyRef: { name: {{ $name }}-{{ $map }}, key: {{ $key }} }
          {{- end }}
        resources: {{ toJson $root.Values.scale.resources }}
        volumeMounts:
          {{- include "akkakv.mounts" $root | nindent 10 }}
    volumes:
      {{- include "akkakv.clientVolumes" $root | nindent 6 }}
{{- end }}
