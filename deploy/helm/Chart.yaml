apiVersion: v2
name: akkakv
description: A replicated, strongly consistent key-value store with the Redis protocol
type: application
version: 0.5.0
appVersion: 0.5.0
# Pods are numbered from 1, like server ids. Earlier releases of Kubernetes do not offer that by default.
kubeVersion: ">=1.31.0-0"
keywords: [redis, valkey, key-value, database]
