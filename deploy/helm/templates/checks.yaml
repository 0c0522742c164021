{{- /* Refuses what values.schema.json cannot explain. This file renders no object. */}}
{{- $name := include "akkakv.name" . }}
{{- if or (gt (len $name) 45) (not (regexMatch "^[a-z][a-z0-9-]*$" $name)) }}
{{- fail (printf "The name %s is part of host names. It must start with a letter, and have no dot and at most 45 characters." $name) }}
{{- end }}

{{- $owned := dict "servers" "replicas" "join" "replicas" "bootstrap" "replicas" "redis-cluster" "redisCluster" "requirepass" "auth"
  "users-file" "auth" "tls" "tls" "insecure-cluster" "tls" "data-directory" "storage" }}
{{- range $key, $_ := .Values.settings }}
{{- with get $owned (splitList "." $key | first) }}
{{- fail (printf "settings.%s is set by the chart. Remove it, and see the value %s." $key .) }}
{{- end }}
{{- end }}

{{- if and .Values.backup.target (not (regexMatch "^s3://[^/]+/(.*/)?$" .Values.backup.target)) }}
{{- fail (printf "backup.target must have the form s3://bucket/prefix/, with the final slash, not %s." .Values.backup.target) }}
{{- end }}

{{- $steps := "First upgrade with redisCluster=true and shards=1, then switch all clients to their cluster mode, and then raise shards." }}
{{- if and (gt (int .Values.shards) 1) (not .Values.redisCluster) }}
{{- fail (printf "Several shards require redisCluster=true, and clients in cluster mode. For an existing release: %s" $steps) }}
{{- end }}

{{- with (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-layout" $name)).data }}
{{- if and (gt (int $.Values.shards) 1) (eq .redisCluster "false") }}
{{- fail (printf "The servers do not run in cluster mode yet, and their clients would get MOVED errors. %s" $steps) }}
{{- end }}
{{- if ne .clusterDomain $.Values.clusterDomain }}
{{- fail (printf "clusterDomain is part of the members' addresses, and must stay %s." .clusterDomain) }}
{{- end }}
{{- if and (ne .storage (toJson $.Values.storage)) (lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-0" $name)) }}
{{- fail (printf "While the StatefulSets exist, storage must stay %s. See \"Enlarge the volumes\" in docs/kubernetes.md." .storage) }}
{{- end }}
{{- end }}
