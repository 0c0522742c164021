# Three servers, each with its own volume: kubectl apply -f deploy/kubernetes.yaml. Clients in the cluster connect to akkakv:6379.
# Then create the cluster, once. That is not part of this file, so that applying it again can never create a second one:
#   kubectl run akkakv-init --rm --attach --restart=Never --image=akkakv:latest --image-pull-policy=IfNotPresent \
#     -- init --servers akkakv-1.akkakv-servers:6379 --timeout 600
# Pods are numbered from 1, like server ids. This requires Kubernetes 1.31.
apiVersion: v1
kind: ConfigMap
metadata:
  name: akkakv
data:
  akkakv.conf: |
    akkakv {
      servers = [
        { id = 1, host = "akkakv-1.akkakv-servers", cluster-port = 4050, client-port = 6379, http-port = 8080, sentinel-port = 26379 }
        { id = 2, host = "akkakv-2.akkakv-servers", cluster-port = 4050, client-port = 6379, http-port = 8080, sentinel-port = 26379 }
        { id = 3, host = "akkakv-3.akkakv-servers", cluster-port = 4050, client-port = 6379, http-port = 8080, sentinel-port = 26379 }
      ]
      # A pod with an empty volume never starts a cluster by itself. It joins the others, or waits for `init`.
      bootstrap = off
      join = ["akkakv-1.akkakv-servers:6379", "akkakv-2.akkakv-servers:6379", "akkakv-3.akkakv-servers:6379"]
      # Safe only if the network plugin enforces the NetworkPolicy below.
      insecure-cluster = on
      # max-memory defaults to 60% of the pod's memory limit, or less with large collections (docs/memory.md).
    }
---
# Only the servers may reach the cluster and stream ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: akkakv
spec:
  podSelector:
    matchLabels: { app: akkakv }
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 6379 }, { port: 26379 }, { port: 8080 }]
    - from:
        - podSelector:
            matchLabels: { app: akkakv }
      ports: [{ port: 4050 }, { port: 4150 }]
---
# Port 6379 spreads the clients over all ready servers. Libraries that need their clients on one server, such as socket.io and BullMQ, use
# the Sentinel port: see "The primary" in docs/clients.md.
apiVersion: v1
kind: Service
metadata:
  name: akkakv
spec:
  selector: { app: akkakv }
  ports:
    - { name: clients, port: 6379 }
    - { name: sentinel, port: 26379 }
---
# The headless service gives each server a DNS name before it is ready, so that the servers can find each other.
apiVersion: v1
kind: Service
metadata:
  name: akkakv-servers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: akkakv }
  ports:
    - { name: cluster, port: 4050 }
    - { name: streams, port: 4150 }
    - { name: http, port: 8080 }
---
# Evict one pod at a time: with two of three down there is no majority.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: akkakv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: akkakv }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: akkakv
spec:
  serviceName: akkakv-servers
  replicas: 3
  ordinals: { start: 1 }
  # A new cluster bootstraps only when all servers are up, so the pods must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: akkakv }
  template:
    metadata:
      labels: { app: akkakv }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
    spec:
      terminationGracePeriodSeconds: 30
      securityContext: { fsGroup: 1654 }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: akkakv }
      containers:
        - name: akkakv
          image: akkakv:latest
          # For the tag latest the default is Always, which ignores an image that was built or loaded locally.
          imagePullPolicy: IfNotPresent
          args: [serve, --config, /etc/akkakv/akkakv.conf, --server, $(SERVER), --data, /data]
          env:
            - name: SERVER
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            # With a CPU limit of 1 or less, .NET would drop the server GC, which keeps pauses short. Raise this for a pod with more CPUs.
            - { name: DOTNET_PROCESSOR_COUNT, value: "2" }
          readinessProbe:
            httpGet: { path: /readyz, port: 8080 }
            periodSeconds: 2
          # /healthz fails once a thread or a disk write has been stuck for a minute. It succeeds during recovery and without a quorum,
          # so no startup probe is needed.
          livenessProbe:
            httpGet: { path: /healthz, port: 8080 }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          volumeMounts:
            - { name: config, mountPath: /etc/akkakv }
            - { name: data, mountPath: /data }
      volumes:
        - name: config
          configMap: { name: akkakv }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
