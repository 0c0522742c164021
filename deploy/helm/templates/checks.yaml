{{- include "akkakv.resolve" . }}
{{- /* Refuses what values.schema.json cannot explain. This file renders no object. */}}
{{- $name := include "akkakv.name" . }}
{{- if or (gt (len $name) 45) (not (regexMatch "^[a-z][a-z0-9-]*$" $name)) }}
{{- fail (printf "The name %s is part of host names. It must start with a letter, and have no dot and at most 45 characters." $name) }}
{{- end }}

{{- $owned := dict "servers" "replicas" "join" "replicas" "bootstrap" "replicas" "redis-cluster" "redisCluster" "requirepass" "auth"
  "users-file" "auth" "tls" "tls" "insecure-cluster" "tls" "data-directory" "storage" "tiering" "tiering" "max-data" "tiering" }}
{{- range $key, $_ := .Values.settings }}
{{- with get $owned (splitList "." $key | first) }}
{{- fail (printf "settings.%s is set by the chart. Remove it, and see the value %s." $key .) }}
{{- end }}
{{- end }}

{{- if and .Values.tiering.maxData (not .Values.tiering.enabled) }}
{{- fail "tiering.maxData requires tiering.enabled=true." }}
{{- end }}

{{- $variables := dict "AKKAKV_SERVER" "replicas" "AKKAKV_AUTH" "auth" "AKKAKV_DUAL_STACK" "settings"
  "DOTNET_PROCESSOR_COUNT" "processors" "POD_NAME$" "env" "POD_HOST$" "clusterDomain" }}
{{- range $key, $value := $owned }}{{ $_ := set $variables (printf "AKKAKV_%s" $key | upper | replace "-" "_") $value }}{{ end }}
{{- range $variable, $_ := .Values.env }}
{{- range $prefix, $value := $variables }}
{{- if regexMatch (printf "^%s($|_)" $prefix) $variable }}
{{- fail (printf "env.%s is set by the chart. Remove it, and see the value %s." $variable $value) }}
{{- end }}
{{- end }}
{{- end }}

{{- if (.Values.auth.aclUsers).default }}
{{- fail "auth.aclUsers.default is set by the chart, because the Jobs and new servers log in as that user. See auth.existingSecret." }}
{{- end }}

{{- if and .Values.restore.source (gt (len $name) 44) }}
{{- fail (printf "restore.source requires a shorter release name: the CronJob %s-restore may have at most 52 characters." $name) }}
{{- end }}

{{- if and .Release.IsInstall (not .Installed) }}
{{- range include "akkakv.exceededByVolumes" . | splitList " " | compact }}
{{- if not (has . $.Given) }}
{{- fail (printf "There are volumes of more %s than the default. Set %s to the number that the store had, or delete the claims." . .) }}
{{- end }}
{{- end }}
{{- end }}

{{- if and .Values.serviceAccount.annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations requires serviceAccount.create=true." }}
{{- end }}

{{- if .Installed }}
{{- $absent := include "akkakv.installedCustom" . | splitList " " | compact }}
{{- range .Given }}{{ $absent = without $absent . }}{{ end }}
{{- with $absent }}
{{- $advice := "Set them, to their defaults if you mean that, or pass --reuse-values. After a failed upgrade, use `helm rollback`." }}
{{- fail (printf "These values are absent, and would return to their defaults: %s. %s" (join ", " .) $advice) }}
{{- end }}
{{- end }}

{{- if and .Values.backup.target (not (regexMatch "^s3://[^/]+/(.*/)?$" .Values.backup.target)) }}
{{- fail (printf "backup.target must have the form s3://bucket/prefix/, with the final slash, not %s." .Values.backup.target) }}
{{- end }}

{{- $steps := "First upgrade with redisCluster=true and shards=1, then switch all clients to their cluster mode, and then raise shards." }}
{{- if and (gt (int .Values.shards) 1) (not .Values.redisCluster) }}
{{- fail (printf "Several shards require redisCluster=true, and clients in cluster mode. For an existing release: %s" $steps) }}
{{- end }}

{{- with .Installed }}
{{- if and (gt (int $.Values.shards) 1) (eq .redisCluster "false") }}
{{- fail (printf "The servers do not run in cluster mode yet, and their clients would get MOVED errors. %s" $steps) }}
{{- end }}
{{- /* The old pods restart only once the new ones are ready, and those could not join them. */}}
{{- $scales := or (ne .replicas (toString $.Values.replicas)) (ne .shards (toString $.Values.shards)) }}
{{- if and $scales (ne .login (include "akkakv.login" $)) }}
{{- fail (printf "Scale, and change auth or tls, in separate upgrades. The release has replicas=%s and shards=%s." .replicas .shards) }}
{{- end }}
{{- /* A growth continues after Helm has timed out. But --reuse-values takes the last successful revision, and would reverse it. */}}
{{- if or (gt (int .replicas) (int $.Values.replicas)) (gt (int .shards) (int $.Values.shards)) }}
{{- $record := lookup "v1" "Secret" $.Release.Namespace (printf "sh.helm.release.v1.%s.v%s" $.Release.Name .revision) }}
{{- if eq (dig "metadata" "labels" "status" "" $record) "failed" }}
{{- $growth := printf "The failed revision %s has set replicas=%s and shards=%s, and this upgrade has fewer." .revision .replicas .shards }}
{{- fail (printf "%s Upgrade with those numbers first, or return to the former ones with `helm rollback`." $growth) }}
{{- end }}
{{- end }}
{{- if ne .clusterDomain $.Values.clusterDomain }}
{{- fail (printf "clusterDomain is part of the members' addresses, and must stay %s." .clusterDomain) }}
{{- end }}
{{- if and (ne .storage (toJson $.Values.storage)) (lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-0" $name)) }}
{{- fail (printf "While the StatefulSets exist, storage must stay %s. See \"Enlarge the volumes\" in docs/kubernetes.md." .storage) }}
{{- end }}
{{- end }}
