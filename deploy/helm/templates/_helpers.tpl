{{/* The prefix of all object names. */}}
{{- define "akkakv.name" -}}
{{ contains "akkakv" .Release.Name | ternary .Release.Name (printf "%s-akkakv" .Release.Name) }}
{{- end }}

{{/* The DNS domain of the pods. All shards share it, so that one wildcard certificate covers pods that are added later. */}}
{{- define "akkakv.domain" -}}
{{ include "akkakv.name" . }}-servers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The client addresses of every server that a shard can have. They do not depend on replicas, so scaling restarts no pod. */}}
{{- define "akkakv.addresses" -}}
{{- $root := index . 0 }}{{ $shard := index . 1 -}}
{{ range $id := untilStep 1 8 1 }}{{ if gt $id 1 }},{{ end -}}
{{ include "akkakv.name" $root }}-{{ $shard }}-{{ $id }}.{{ include "akkakv.domain" $root }}:6379
{{- end }}
{{- end }}

{{- define "akkakv.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "akkakv.name" .)) }}
{{- end }}

{{- define "akkakv.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "akkakv.name" .)) }}
{{- end }}

{{/* The values that decide whether a Job or a new server can talk to the running servers. */}}
{{- define "akkakv.login" -}}
{{ toJson (list (pick .Values.auth "existingSecret" "passwordKey") .Values.tls.existingSecret .Values.tls.clients) }}
{{- end }}

{{/* Selects all pods of the release. */}}
{{- define "akkakv.selector" -}}
app.kubernetes.io/name: akkakv
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "akkakv.serverSelector" -}}
{{ include "akkakv.selector" . }}
app.kubernetes.io/component: server
{{- end }}

{{- define "akkakv.shardSelector" -}}
{{ include "akkakv.serverSelector" (index . 0) }}
akkakv/shard: {{ index . 1 | quote }}
{{- end }}

{{/* The name, namespace and labels of an object. The arguments are the root context, the name's suffix, and optionally more labels. */}}
{{- define "akkakv.metadata" -}}
{{- $root := index . 0 }}
{{- $own := set (include "akkakv.selector" $root | fromYaml) "app.kubernetes.io/managed-by" $root.Release.Service -}}
name: {{ include "akkakv.name" $root }}{{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels: {{ merge (dict) (slice . 2 | first | default (dict)) $own $root.Values.commonLabels | toJson }}
{{- end }}

{{/* For a hook with the name of another object. Flux's post-renderer refuses duplicates, so the namespace is left for Helm to fill in. */}}
{{- define "akkakv.duplicateMetadata" -}}
{{ omit (include "akkakv.metadata" . | fromYaml) "namespace" | toYaml }}
{{- end }}

{{/* The arguments are the root context and the component. */}}
{{- define "akkakv.jobPodMetadata" -}}
{{- $root := index . 0 }}
{{- $own := set (include "akkakv.selector" $root | fromYaml) "app.kubernetes.io/component" (index . 1) -}}
labels: {{ merge $own ($root.Values.jobs.podLabels | default (dict)) $root.Values.commonLabels | toJson }}
{{- with $root.Values.jobs.podAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* A template for `kubectl create job --from`. The arguments are the root context, the name's suffix and the Job's spec. */}}
{{- define "akkakv.manualJob" -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "akkakv.metadata" (slice . 0 2) | nindent 2 }}
spec:
  # February 31 never comes. Argo CD may wait for a suspended CronJob to become healthy.
  schedule: "0 0 31 2 *"
  suspend: {{ (index . 0).HasLookup }}
  jobTemplate:
    spec:
      {{- index . 2 | nindent 6 }}
{{- end }}

{{- define "akkakv.serviceAccount" -}}
{{ with .Values.serviceAccount }}{{ if .name }}{{ .name }}{{ else if .create }}{{ include "akkakv.name" $ }}{{ end }}{{ end }}
{{- end }}

{{- define "akkakv.serviceAddress" -}}
{{ include "akkakv.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ .Values.service.port | default 6379 }}
{{- end }}

{{/* The fields that the pods of servers and of Jobs share. The arguments are the root context and the service account. */}}
{{- define "akkakv.pod" -}}
{{- $root := index . 0 -}}
enableServiceLinks: false
serviceAccountName: {{ index . 1 | default "default" | quote }}
{{- /* Kubernetes would fill in this alias, and restore the name from it after a rollback to a revision that has neither. */}}
serviceAccount: {{ index . 1 | default "default" | quote }}
automountServiceAccountToken: {{ $root.Values.serviceAccount.automount | default false }}
securityContext: {{ toJson $root.Values.podSecurityContext }}
{{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $root.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "akkakv.container" -}}
image: {{ include "akkakv.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy | default .Values.imagePullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
{{- end }}

{{- define "akkakv.password" -}}
valueFrom:
  secretKeyRef: { name: {{ include "akkakv.authSecret" . | quote }}, key: {{ .Values.auth.passwordKey | quote }} }
{{- end }}

{{/* The volumes of a Job, which gets the CA's certificate but no private key. */}}
{{- define "akkakv.clientVolumes" -}}
- name: tls
  secret:
    secretName: {{ include "akkakv.tlsSecret" . | quote }}
    items: [{ key: ca.crt, path: ca.crt }]
- { name: tmp, emptyDir: {} }
{{- end }}

{{- define "akkakv.mounts" -}}
- { name: tls, mountPath: /etc/akkakv/tls, readOnly: true }
- { name: tmp, mountPath: /tmp }
{{- end }}

{{- define "akkakv.tlsArguments" -}}
{{ if .Values.tls.clients }}- --cacert=/etc/akkakv/tls/ca.crt{{ end }}
{{- end }}

{{/* Spells a Kubernetes quantity for the server, which has no exponents, and would read 20G in powers of 1024. */}}
{{- define "akkakv.size" -}}
{{- $text := toString . }}
{{- $exponent := get (dict "k" "e3" "M" "e6" "G" "e9" "T" "e12" "P" "e15" "E" "e18") (regexFind ".$" $text) }}
{{- if contains "i" $text }}{{ $text }}
{{- else }}{{ regexReplaceAll "[kMGTPE]$" $text $exponent | float64 | printf "%.0f" }}
{{- end }}
{{- end }}

{{/* The configuration of a shard's servers. The arguments are the root context and the shard. */}}
{{- define "akkakv.configuration" -}}
{{- $root := index . 0 }}{{ $shard := index . 1 -}}
akkakv {
  # Each server lists only itself. The Job creates the store on server 1, and adds the others as members.
  servers = [
    { id = ${AKKAKV_SERVER}, host = ${POD_HOST}, cluster-port = 4050, client-port = 6379, http-port = 8080, sentinel-port = 26379 }
  ]
  bootstrap = off
  join = {{ include "akkakv.addresses" . | splitList "," | toJson }}
  bind-host = "0.0.0.0"
  redis-cluster = {{ gt $shard 0 | ternary "shard" ($root.Values.redisCluster | ternary "on" "off") }}
  {{- if $root.Values.tiering.enabled }}
  tiering = on
  {{- with $root.Values.tiering.maxData }}
  max-data = {{ include "akkakv.size" . | quote }}
  {{- end }}
  {{- end }}
  tls.clients = {{ $root.Values.tls.clients }}
  {{- range $key, $value := $root.Values.settings }}
  {{- if not (kindIs "invalid" $value) }}
  {{ $key }} = {{ toRawJson $value }}
  {{- end }}
  {{- end }}
}
{{- end }}
