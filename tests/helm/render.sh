# Checks what the chart renders without lookup. It starts no pod.
template=(template akkakv "$chart" --kube-version 1.31)
render() { must release "${template[@]}" "$@"; }
# Prints a field of each rendered object.
fields() { kube create --dry-run=client --filename helm.out -o jsonpath="$1{\"\\n\"}" | grep .; }
images() { sed -n 's/^ *image: "\(.*\)"/\1/p' helm.out | sort -u; }

must release lint --strict "$chart"
expect "symbolic links, which Flux drops" "" "$(find "$chart" -type l)"
refused "/replicas" "${template[@]}" --set replicas=2
refused "replicaCount" "${template[@]}" --set replicaCount=5
refused "require redisCluster=true" "${template[@]}" --set shards=2
refused "with the final slash" "${template[@]}" --set backup.target=s3://bucket/file
refused "requires auth.usersExistingSecret" "${template[@]}" --set auth.aclUsers.shop.permissions=+get
for value in settings.bootstrap=on env.AKKAKV_BOOTSTRAP=on auth.usersExistingSecret=users,auth.aclUsers.default.permissions=+get; do
  refused "is set by the chart" "${template[@]}" --set $value
done

refused "requires tiering.enabled" "${template[@]}" --set tiering.maxData=20GiB
for size in 20GiB=20GiB 20Gi=20Gi 1.5Ti=1.5Ti 20G=20000000000 1.5e9=1500000000 5000000000=5000000000; do
  render --set tiering.enabled=true,tiering.maxData=${size%=*}
  rendered 'tiering = on' "max-data = \"${size#*=}\""
done
refused "maxData" "${template[@]}" --set tiering.enabled=true,tiering.maxData=20
refused "size" "${template[@]}" --set storage.size=20

render --set backup.target=s3://b/,backup.continuous=true,backup.retain=2d,restore.source=s3://b/,resources.limits.memory=3Gi
expect "continuous backup" "Deployment Always" "$(fields '{.kind} {..restartPolicy} {.metadata.name}' | sed -n 's/ akkakv-backup$//p')"
rendered --retain=2d
expect "memory for a replay" 3Gi "$(fields '{.spec.jobTemplate..limits.memory} {.metadata.name}' | sed -n 's/ akkakv-restore$//p')"

alerts=$(grep -c 'alert:' "$root/deploy/alerts.yaml")
render --set prometheusRule.enabled=true,podMonitor.enabled=true,podMonitor.labels.release=metrics,backup.target=s3://b/
expect "alert rules" "$alerts" "$(grep -c 'alert:' helm.out)"
rendered '"release":"metrics"'
render --set prometheusRule.enabled=true
expect "alert rules without backups" "$((alerts - 1)) 0" "$(grep -c 'alert:' helm.out) $(grep -c AkkaKvNoBackup helm.out)"

render && mv helm.out first.out && render
cmp -s first.out helm.out || fail "two renderings differ"
expect "objects of one name" "" "$(fields '{.kind}/{.metadata.name}' | sort | uniq -d)"
expect "Jobs that create a store" 0 "$(fields '{.spec.template..args}' | grep -c -- --init)"
rendered AKKAKV_DUAL_STACK

for image in example.org:5000/kv:1 kv@sha256:00 kv:1@sha256:00; do
  render --set image=$image
  expect "image" $image "$(images)"
done
render --set image.registry=mirror.example.org,image.repository=example.org/team/kv --set-json image.tag=20300131
expect "image" mirror.example.org/team/kv:20300131 "$(images)"
"$root/deploy/package-chart.sh" example.org/akkakv 1.2.3-rc.1 >/dev/null
must release template akkakv akkakv-1.2.3-rc.1.tgz --kube-version 1.31
expect "the packaged chart's image" example.org/akkakv:1.2.3-rc.1 "$(images)"
must release template akkakv akkakv-1.2.3-rc.1.tgz --kube-version 1.31 --set image=kv:1
expect "another image with the packaged chart" kv:1 "$(images)"

render --values "$root/tests/helm/values.yaml"
kube create --dry-run=server --warnings-as-errors --filename helm.out >/dev/null
expect "objects without commonLabels" "" "$(fields '{.kind} {.metadata.labels.team}' | grep -v shop)"
expect "pods of Jobs" 5 "$(fields '{..template.metadata}' | grep -c '"mesh":"off".*"role":"job","team":"shop"')"
expect "anti-affinity" "rack kubernetes.io/hostname" "$(fields '{..podAntiAffinity..topologyKey}')"
expect "exposed ports" "LoadBalancer 6380" "$(fields '{.spec.type} {.spec.ports[*].port}' | grep Load)"
expect "accounts" "akkakv backup default" "$(fields '{..serviceAccountName}' | sort -u | xargs)"
rendered cluster.local:6380 '"LIMIT", value: "10000000"' '"name":"NODE","valueFrom"'
passed "render"
