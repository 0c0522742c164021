{{- $mayInit := include "akkakv.mayInit" . -}}
# What is installed. Hooks run before Helm updates it, so they and checks.yaml read the previous values here.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "akkakv.metadata" (list . "-layout") | nindent 2 }}
data:
  revision: {{ quote .Release.Revision }}
  shards: {{ quote .Values.shards }}
  replicas: {{ quote .Values.replicas }}
  redisCluster: {{ quote .Values.redisCluster }}
  clusterDomain: {{ quote .Values.clusterDomain }}
  login: {{ include "akkakv.login" . | quote }}
  storage: {{ toJson .Values.storage | quote }}
---
# Removes members and shards before their pods go. If it fails, Helm leaves the pods as they are.
# It has the name of the Job below, so Helm deletes that first: a change that is still running cannot work against this one.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "akkakv.metadata" (list . "-scale") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  {{- $options := list "--from-shards=$(SHARDS)" "--from-replicas=$(REPLICAS)" "--timeout=120" }}
  {{- include "akkakv.scaleJob" (list . $options (dict "shards" "layout" "replicas" "layout")) | nindent 2 }}
---
# Adds members and shards once their pods run. It cannot be a hook, because with --wait those run only when all pods are ready.
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "akkakv.metadata" (list . "-scale") | nindent 2 }}
spec:
  {{- $options := list (printf "--timeout=%d" (int .Values.scale.waitSeconds)) }}
  {{- if $mayInit }}
  {{- include "akkakv.scaleJob" (list . (append $options "--init=$(INIT)") (dict "init" "init")) | nindent 2 }}
  {{- else }}
  {{- include "akkakv.scaleJob" (list . $options (dict)) | nindent 2 }}
  {{- end }}
{{- if $mayInit }}
{{- range $hook, $init := dict "pre-install" "true" "pre-rollback" "false" }}
---
# A rollback to the first revision runs its Job again, which must not create a store then.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "akkakv.metadata" (list $ "-init") | nindent 2 }}
  annotations: { helm.sh/hook: {{ $hook }} }
data:
  init: {{ quote $init }}
{{- end }}
{{- end }}
