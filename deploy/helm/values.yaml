# docs/kubernetes.md explains how to install, scale and repair a release.
# The servers of shard N are the StatefulSet NAME-N. Clients use the Service NAME, and the Service NAME-servers names each pod.
# Unlike Valkey's chart, this one always has a password and TLS between servers, ignores `global`, and refuses unknown values.
# A value that is commented out has its default in defaults.yaml. Once it has another, an upgrade that leaves it out is refused.

# The server's image. It can also be one string, as in `image: example.org/akkakv:0.5.0`.
# An empty tag is that of the chart's own image.
# image:
#   registry: ""    # replaces the host in repository
#   repository: ""
#   tag: ""
# image.pullPolicy overrides this.
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The servers of each shard: 1, 3, 5 or 7. Change this with `helm upgrade`, never with `kubectl scale`.
# replicas: 3

# The number of shards. More than one requires redisCluster.
# shards: 1

# Whether the servers speak the Redis Cluster protocol. The keys of one command must then share a hash slot.
# redisCluster: false

# If true, not even an installation creates a store. It protects against a tool that reinstalls the release after its volumes are lost.
# existingStore: false

# tiering:
#   # Keeps the keys and the busy values in memory, and the other values only on the volume.
#   enabled: false
#   # The limit for all data of a shard, such as 20Gi. If empty, only the volume and the memory for keys limit it.
#   maxData: ""

# Settings of the section akkakv (docs/reference/settings.md), such as `max-memory-policy: allkeys-lru`. A change restarts the pods in turn.
# settings: {}

# Further environment variables of the servers, as `NAME: value` or `NAME: { valueFrom: ... }`.
# env: {}

# auth:
#   # A Secret with the default user's password. If empty, the chart generates NAME-auth once.
#   existingSecret: ""
#   passwordKey: password
#   # Further users, such as `shop: { permissions: "~cart:* +@all -@dangerous" }`. See "Declared users" in docs/kubernetes.md.
#   aclUsers: {}
#   # A Secret with their passwords. The key is the user's passwordKey, or else its name.
#   usersExistingSecret: ""

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. If empty, the chart generates NAME-tls once.
  # The certificate must allow server and client authentication, and have these names:
  #   *.NAME-servers.NAMESPACE.svc.cluster.local    for the servers, the Jobs, and Sentinel and cluster clients
  #   NAME.NAMESPACE.svc.cluster.local              for clients of the Service, with any shorter form that they use
  #   localhost                                     for `kubectl port-forward` and `kubectl exec`
  # An upgrade that scales cannot also change this, clients or auth.
  # existingSecret: ""

  # Whether clients must use TLS. The servers always use it with each other.
  # clients: true

  # Further host names for the generated certificate, such as that of a load balancer. Set them at the installation.
  extraNames: []

# The volume of each server; docs/sizing.md gives its size. To change it later, see "Enlarge the volumes" in docs/kubernetes.md.
# storage:
#   size: 10Gi
#   className: ""    # empty for the default storage class

# The resources of each server. For production, request two CPUs, and the memory that docs/sizing.md gives. Unless max-memory is set, it
# follows from the memory limit.
resources:
  requests:
    cpu: 500m
    # memory: 1Gi
  limits: {}
    # memory: 1Gi
# The CPUs that .NET assumes. With one, it would use a garbage collector whose pauses can outlast a lease. Raise it for larger pods.
processors: 2

# Whether each server of a shard needs a node of its own. Switch it off only for development.
oneServerPerNode: true
# ScheduleAnyway spreads a shard's servers over the zones if possible; DoNotSchedule insists on it.
zoneSpread: ScheduleAnyway
# For the servers. oneServerPerNode adds its rule to these.
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the pods of the servers.
podAnnotations: {}
podLabels: {}
# For the pods of all Jobs, such as to keep out the sidecar of a service mesh.
jobs:
  podAnnotations: {}
  podLabels: {}
# For all objects and pods, except the volumes' claims.
commonLabels: {}

# The account of the pods. They need no permissions in Kubernetes.
serviceAccount:
  # The hook that runs before an upgrade cannot rely on a created account, and uses the namespace's default.
  create: false
  # If empty, NAME with create, and otherwise the namespace's default.
  name: ""
  annotations: {}
  automount: false

# The Service for clients, with Sentinel on 26379 and the status page on 8080. It leads to the ready servers of shard 0.
# Empty values leave the choice to Kubernetes.
service:
  # NodePort and LoadBalancer expose only the client port. Sentinel and HTTP remain at the Service NAME-servers.
  type: ClusterIP
  port: 6379
  annotations: {}
  nodePort: 0
  appProtocol: ""
  clusterIP: ""
  ipFamilyPolicy: ""
  externalTrafficPolicy: ""
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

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
# clusterDomain: cluster.local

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

# Backups of all shards to S3.
backup:
  # Such as s3://bucket/prefix/, with the final slash. Empty for no backups.
  # target: ""

  # Whether a Deployment archives every write. Otherwise a CronJob takes backups by schedule and keep.
  # continuous: false

  # How far back a continuous backup reaches.
  # retain: 7d

  # In UTC.
  schedule: "0 2 * * *"
  # The number of backups that remain after a new one has been verified.
  # keep: 7

  # A Secret whose keys become environment variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  # existingSecret: ""

  # A Secret with ca.crt, for an endpoint whose certificate comes from a private CA.
  # caSecret: ""

  # An existing service account, for a cloud that grants access by workload identity.
  # serviceAccountName: ""

  # Further variables, such as AWS_REGION and AWS_ENDPOINT_URL.
  # env: {}

  deadlineSeconds: 43200
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

# The CronJob NAME-restore, which never runs by itself: it is a template for `kubectl create job`. It has the credentials, variables,
# deadline and resources of backup. With backup.continuous, it has the resources of a server.
restore:
  # A backup in S3, or a prefix with a final slash for the newest data there. Empty for no template.
  # A failed Job is not repeated, because it may have restored the data, and a second restore would discard the writes since.
  source: ""
  # The time to return to with a continuous backup, such as "2030-01-31T14:29:59Z".
  until: ""
  # Whether to replace existing keys. Otherwise the store must have none.
  force: false
  # Whether to replace the users with those of the backup.
  users: false

# These require the Prometheus Operator. The labels are those by which your Prometheus selects such objects.
# The PodMonitor scrapes each shard as a job of its own.
podMonitor:
  enabled: false
  labels: {}
# The rules cover every AkkaKv that the Prometheus scrapes, so enable them in one release only.
# AkkaKvNoBackup is left out unless backup.target is set.
prometheusRule:
  enabled: false
  labels: {}
