{{/*
Every template calls this first. It fills the absent values of defaults.yaml in .Values, and adds these fields to the root context:
  HasLookup  false under `helm template`, and thus under Argo CD
  Installed  the data of the ConfigMap NAME-layout; empty before the installation, and without lookup
  Given      the paths of defaults.yaml that this revision has set
  Custom     those of them that do not have their default
With --reuse-values, .Values has the defaults of the chart that was installed. So a value that 0.3.0 lacks must work without a default.
*/}}
{{- define "akkakv.resolve" -}}
{{- if not (hasKey . "Given") }}
  {{- $_ := set . "Values" (deepCopy .Values) }}
  {{- /* Even a list without items is not empty. */}}
  {{- $_ = set . "HasLookup" (lookup "apps/v1" "StatefulSet" .Release.Namespace "" | empty | not) }}
  {{- $layout := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-layout" (include "akkakv.name" .)) }}
  {{- $_ = set . "Installed" ($layout.data | default (dict)) }}
  {{- if kindIs "string" .Values.image }}
    {{- $_ = set .Values "image" (include "akkakv.splitImage" .Values.image | fromJson) }}
  {{- end }}
  {{- range $section := list "image" "auth" "tls" "storage" "service" "serviceAccount" "jobs" "restore" "podLabels" "podAnnotations"
    "commonLabels" "backup" "tiering" }}
    {{- $_ = set $.Values $section (get $.Values $section | default (dict)) }}
  {{- end }}

  {{- $custom := list }}{{ $given := list }}
  {{- range $path, $default := .Files.Get "defaults.yaml" | fromYaml }}
    {{- $parent := $.Values }}{{ $key := splitList "." $path | last }}
    {{- range splitList "." $path | initial }}
      {{- /* A section that was set to null, such as resources.limits, has only null values. */}}
      {{- $parent = kindIs "map" (get $parent .) | ternary (get $parent .) (dict $key nil) }}
    {{- end }}
    {{- if hasKey $parent $key }}{{ $given = append $given $path }}{{ end }}
    {{- $value := hasKey $parent $key | ternary (get $parent $key) $default }}
    {{- if and (hasPrefix "image." $path) (not $value) }}{{ $value = $default }}{{ end }}
    {{- if kindIs "invalid" $value }}{{ $_ = unset $parent $key }}{{ else }}{{ $_ = set $parent $key $value }}{{ end }}
    {{- if include "akkakv.differ" (list $value $default) }}{{ $custom = append $custom $path }}{{ end }}
  {{- end }}
  {{- $_ = set . "Given" $given }}
  {{- $_ = set . "Custom" $custom }}
{{- end }}
{{- end }}

{{/* Renders "true" if two values differ. All empty values are equal. */}}
{{- define "akkakv.differ" -}}
{{- if and (compact .) (ne (first . | toJson) (last . | toJson)) }}true{{ end }}
{{- end }}

{{/* The paths in Custom of the installed revision, separated by spaces. */}}
{{- define "akkakv.installedCustom" -}}
{{- if hasKey .Installed "custom" }}{{ .Installed.custom }}
{{- else }}
  {{- $defaults := .Files.Get "defaults.yaml" | fromYaml }}
  {{- range $path, $value := include "akkakv.legacyValues" . | fromYaml }}
    {{- if include "akkakv.differ" (list $value (get $defaults $path)) }} {{ $path }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The chart 0.3.0 did not record its values, so they are read from its objects. */}}
{{- define "akkakv.legacyValues" -}}
{{- $shard := printf "%s-0" (include "akkakv.name" .) }}
{{- $login := fromJsonArray .Installed.login }}
replicas: {{ .Installed.replicas }}
shards: {{ .Installed.shards }}
redisCluster: {{ .Installed.redisCluster }}
clusterDomain: {{ quote .Installed.clusterDomain }}
tls.existingSecret: {{ index $login 1 | toJson }}
tls.clients: {{ index $login 2 | toJson }}
{{- $sections := dict "auth" (first $login) "storage" (fromJson .Installed.storage) }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $shard }}
{{- $container := first .spec.template.spec.containers }}
{{- $_ := set $sections "image" (include "akkakv.splitImage" $container.image | fromJson) }}
resources.requests.memory: {{ toJson (($container.resources).requests).memory }}
resources.limits.memory: {{ toJson (($container.resources).limits).memory }}
{{- else }}
image.repository: unknown
resources.limits.memory: unknown
{{- end }}
{{- $backup := lookup "batch/v1" "CronJob" .Release.Namespace (printf "%s-backup" (include "akkakv.name" .)) }}
{{- if eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $backup) .Release.Name }}
{{- $arguments := (first $backup.spec.jobTemplate.spec.template.spec.containers).args | join " " }}
backup.target: {{ regexFind "s3://\\S+" $arguments | quote }}
backup.keep: {{ regexFind "--keep=[0-9]+" $arguments | trimPrefix "--keep=" }}
{{- end }}
{{- range $section, $values := $sections }}
{{- range $key, $value := $values }}
{{ $section }}.{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- $configuration := dig "data" "akkakv.conf" "" (lookup "v1" "ConfigMap" .Release.Namespace $shard) }}
{{- with regexFindAll "\\S+ = .*" (regexSplit "tls.clients = .*" $configuration 2 | last) -1 }}
settings:
  {{- range . }}
  {{ regexReplaceAll "^(\\S+) = " . "${1}: " }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Converts an image's reference to the fields of the value image. A digest is part of the tag. */}}
{{- define "akkakv.splitImage" -}}
{{- $suffix := regexFind "(:[^:/@]+)?(@.+)?$" . }}
{{- dict "registry" "" "repository" (trimSuffix $suffix .) "tag" (trimPrefix ":" $suffix | default "latest") | toJson }}
{{- end }}

{{- define "akkakv.image" -}}
{{- with .Values.image }}
{{- if .registry }}{{ .registry }}/{{ regexReplaceAll "^[^/]*[.:][^/]*/" .repository "" }}{{ else }}{{ .repository }}{{ end }}
{{- /* JSON prints a numeric tag without an exponent. */}}
{{- $tag := toJson .tag | trimAll "\"" }}
{{- if not (hasPrefix "@" $tag) }}:{{ end }}{{ $tag }}
{{- end }}
{{- end }}
