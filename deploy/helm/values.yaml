# docs/kubernetes.md explains how to install, scale and repair a release.

# The server's image, release 0.3.0 or later.
image: akkakv:latest
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The servers of each shard: 1, 3, 5 or 7. Change this with `helm upgrade`, never with `kubectl scale`.
replicas: 3
# The number of shards. More than one requires redisCluster.
shards: 1
# Whether the servers speak the Redis Cluster protocol. The keys of one command must then share a hash slot.
redisCluster: false

# Settings of the section akkakv (docs/reference/settings.md), such as `max-memory-policy: allkeys-lru`. A change restarts the pods in turn.
settings: {}

auth:
  # A Secret with the default user's password. If empty, the chart generates NAME-auth once.
  existingSecret: ""
  passwordKey: password

tls:
  # A Secret with tls.crt, tls.key and ca.crt. If empty, the chart generates NAME-tls once.
  existingSecret: ""
  # Whether clients must use TLS. The servers always use it with each other.
  clients: true
  # Further host names for the generated certificate.
  extraNames: []

# The volume of each server. To change it later, see "Enlarge the volumes" in docs/kubernetes.md.
storage:
  size: 10Gi
  # Empty for the default storage class.
  className: ""

# Unless max-memory is set, the data may fill 60% of the memory limit.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }
# The CPUs that .NET assumes. With one, it would use a garbage collector whose pauses can outlast a lease. Raise it for larger pods.
processors: 2

# Whether each server of a shard needs a node of its own. Switch it off only for development.
oneServerPerNode: true
# ScheduleAnyway spreads a shard's servers over the zones if possible; DoNotSchedule insists on it.
zoneSpread: ScheduleAnyway
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# These satisfy the Pod Security Standard "restricted". 1654 is the image's user.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# The DNS domain of the Kubernetes cluster. It is part of the servers' addresses, and cannot change after the installation.
clusterDomain: cluster.local

networkPolicy:
  # The ports between servers are open only to the release's own pods.
  enabled: true
  # The peers, as in a NetworkPolicy's `from`, that may reach the client and Sentinel ports. Empty for all.
  clients: []
  # The peers that may reach the metrics and the status page. Empty for all.
  http: []

# The Job that adds and removes members and shards.
scale:
  # How long it waits for pods that do not start, or for a step that is refused.
  waitSeconds: 1800
  # How long it may run in all, including the time to copy data.
  deadlineSeconds: 86400
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }

# A CronJob that backs up all shards to S3.
backup:
  # Such as s3://bucket/prefix/, with the final slash. Empty for no CronJob.
  target: ""
  # In UTC.
  schedule: "0 2 * * *"
  # The number of backups that remain after a new one has been verified.
  keep: 7
  # A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  existingSecret: ""
  # A Secret with ca.crt, for an endpoint whose certificate comes from a private CA.
  caSecret: ""
  # An existing service account, for a cloud that grants access by workload identity.
  serviceAccountName: ""
  # Further variables, such as AWS_REGION and AWS_ENDPOINT_URL.
  env: {}
  deadlineSeconds: 43200
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

# These require the Prometheus Operator. The labels are those by which your Prometheus selects such objects.
podMonitor:
  enabled: false
  labels: {}
# The rules cover every AkkaKv that the Prometheus scrapes, so enable them in one release only.
prometheusRule:
  enabled: false
  labels: {}
