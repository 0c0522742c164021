# The values that no upgrade resets by leaving them out, with their defaults. values.yaml explains them, but cannot hold them:
# Helm does not tell a template whether a value is a default.
image.registry: ""
image.repository: akkakv
image.tag: latest
replicas: 3
shards: 1
redisCluster: false
settings: {}
env: {}
auth.existingSecret: ""
auth.passwordKey: password
auth.usersExistingSecret: ""
auth.aclUsers: {}
tls.existingSecret: ""
tls.clients: true
storage.size: 10Gi
storage.className: ""
resources.requests.memory: 1Gi
resources.limits.memory: 1Gi
clusterDomain: cluster.local
backup.target: ""
backup.keep: 7
backup.existingSecret: ""
backup.caSecret: ""
backup.serviceAccountName: ""
backup.env: {}
existingStore: false
