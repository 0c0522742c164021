# Takes a release of the chart through its life while a client writes, and checks after each step that no acknowledged write is lost.
# .ci/helm and tests/helm/kind source it in an empty directory, and define:
#   client ARGUMENT...         runs akkakv outside the release, with $password and the file ca.crt
#   client_in POD ARGUMENT...  runs akkakv in a pod's network, where `kubectl port-forward` connects too
chart=$root/deploy/helm
service=akkakv.store.svc.cluster.local:6379
small=(--set oneServerPerNode=false,resources.requests.cpu=10m,resources.requests.memory=64Mi
  --set settings.max-value-size=1MiB,settings.log-segment-size=8MiB)
patiently=(--wait --wait-for-jobs --timeout 3m)

fail() { echo "FAILED: $*" >&2; exit 1; }
expect() { [ "$2" = "$3" ] || fail "$1: expected \"$2\", got \"$3\""; }
kube() { kubectl --namespace store "$@"; }
release() { helm --namespace store "$@" >helm.out 2>&1; }
must() { "$@" || fail "$*: $(cat helm.out)"; }
refused() { ! release "${@:2}" && grep -q -- "$1" helm.out || fail "helm ${*:2} was not refused with \"$1\": $(cat helm.out)"; }
upgrade() { must release upgrade akkakv "$chart" --reuse-values --set "$1" "${patiently[@]}"; }
eventually() { for _ in $(seq 120); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.5; done; fail "timed out: $*"; }
secret() { kube get secret "$1" -o go-template="{{index .data \"$2\" | base64decode}}"; }
first_pods() { kube get pod akkakv-0-{1,2,3} -o jsonpath='{.items[*].metadata.uid} {..restartCount}'; }
pods_are() { [ "$(kube get pods --selector app.kubernetes.io/component=server -o name | wc -l)" -eq "$1" ]; }
is_ready() { [ "$(kube get pod "$1" -o jsonpath='{.status.conditions[?(@.type=="Ready")].status}')" = True ]; }

lose_volumes() {
  kube delete pvc --wait=false "${@/#/data-}" >/dev/null
  kube delete pod "$@" >/dev/null
}

# The reply to each write is its own number, so the output lists the acknowledged writes. Hash tags save redirections.
acknowledged() { grep -xE '[0-9]+' writer.out || true; }
has_more_than() { [ "$(acknowledged | wc -l)" -gt "$1" ]; }
write() { for _ in $(seq "$1"); do echo "INCRBY {$((++written / 25))}:$written $written" >&3; done; }

# Runs a command while the client writes.
step() {
  local title=$1 shards=$2 replicas=$3
  "${@:4}" &
  local command=$!
  while kill -0 $command 2>/dev/null; do write 1; sleep 0.2; done
  wait $command || exit 1

  local before=$(acknowledged | wc -l)
  write 30
  eventually has_more_than $((before + 20))
  acknowledged >expected
  awk '{ print "GET {" int($1 / 25) "}:" $1 }' expected | client --servers $service --raw >actual
  cmp -s expected actual || fail "$title: acknowledged writes are missing: $(diff expected actual | head)"

  eventually pods_are $((shards * replicas))
  for ((shard = 0; shard < shards; shard++)); do
    client member list --servers "akkakv-$shard-1.akkakv-servers.store.svc.cluster.local:6379" >members </dev/null
    expect "$title: voters and members of shard $shard" "$replicas $replicas" "$(grep -c voter members) $(grep -c svc members)"
  done
  echo "ok after $SECONDS s: $title ($(wc -l <expected) writes)"
}

must release lint --strict "$chart"
refused "/replicas" template akkakv "$chart" --kube-version 1.31 --set replicas=2
refused "replicaCount" template akkakv "$chart" --kube-version 1.31 --set replicaCount=5
refused "require redisCluster=true" template akkakv "$chart" --kube-version 1.31 --set shards=2
refused "is set by the chart" template akkakv "$chart" --kube-version 1.31 --set settings.bootstrap=on
must release template akkakv "$chart" --kube-version 1.31 --set prometheusRule.enabled=true,podMonitor.enabled=true
expect "alert rules" "$(grep -c 'alert:' "$root/deploy/alerts.yaml")" "$(grep -c 'alert:' helm.out)"

kubectl create namespace store >/dev/null
kubectl label namespace store pod-security.kubernetes.io/enforce=restricted >/dev/null
refused "with the final slash" template akkakv "$chart" --kube-version 1.31 --set backup.target=s3://bucket/file
helm template akkakv "$chart" --kube-version 1.31 --namespace store --show-only templates/backup.yaml \
  --set backup.target=s3://bucket/prefix/,backup.existingSecret=s3,backup.serviceAccountName=backup,backup.env.AWS_REGION=local 2>helm.out |
  kube create --dry-run=server --warnings-as-errors --filename - >/dev/null
must release install akkakv "$chart" "${small[@]}" "${patiently[@]}"
password=$(secret akkakv-auth password)
secret akkakv-tls ca.crt >ca.crt
expect "forwarded port" PONG "$(client_in akkakv-0-2 --servers localhost:6379 PING)"
mkfifo writer.in
# The console exits while no server is ready, as when the only one restarts.
while kill -0 $$; do client --servers $service --raw || sleep 1; done <writer.in >writer.out 2>writer.err &
exec 3>writer.in
written=0
step "install" 1 3 true

pods=$(first_pods)
step "grow to five" 1 5 upgrade replicas=5
step "roll back to three" 1 3 must release rollback akkakv 1 "${patiently[@]}"
expect "pods that scaling must not restart" "$pods" "$(first_pods)"

refill() { lose_volumes akkakv-0-1 && eventually is_ready akkakv-0-1; }
step "lose the volume of the first server" 1 3 refill

refused "do not run in cluster mode yet" upgrade akkakv "$chart" --reuse-values --set redisCluster=true,shards=2
refused "storage must stay" upgrade akkakv "$chart" --reuse-values --set storage.size=20Gi
shrink_without_third() {
  kube delete statefulset akkakv-0 --cascade=orphan >/dev/null
  kube delete pod akkakv-0-3 >/dev/null
  upgrade replicas=1,redisCluster=true,storage.size=20Gi
}
step "shrink to one while a server is down, and switch cluster mode on" 1 1 shrink_without_third
step "add a shard" 2 1 upgrade shards=2
expect "slots of two shards" 2 "$(client shard list --servers $service </dev/null | grep -c ' 8,192 ')"

# The hook outlasts Helm, so the shard is removed while its pod stays.
undo_removal() {
  refused "pre-upgrade" upgrade akkakv "$chart" --reuse-values --set shards=1 --timeout 1s
  kube wait --for condition=Complete job/akkakv-scale --timeout 2m >/dev/null
  must release rollback akkakv
  kube delete pod akkakv-1-1 >/dev/null
  kube wait --for condition=Complete job/akkakv-scale --timeout 2m >/dev/null
}
step "roll back an interrupted removal of the shard" 2 1 undo_removal
step "remove the shard, and grow over old volumes" 1 3 upgrade shards=1,replicas=3

reinstall() {
  must release uninstall akkakv --wait
  eventually pods_are 0
  kube delete pvc data-akkakv-0-{4,5} data-akkakv-1-1 >/dev/null # With these, the installation would not be allowed to create a store.
  must release install akkakv "$chart" "${small[@]}" --set redisCluster=true "${patiently[@]}"
}
step "uninstall, and install over the volumes" 1 3 reinstall
expect "password and CA" "$password $(cat ca.crt)" "$(secret akkakv-auth password) $(secret akkakv-tls ca.crt)"

# Without any data, the first revision's Job would create a store at an installation. In a rollback it must refuse.
lose_volumes akkakv-0-{1,2,3}
must release rollback akkakv 1
kube wait --for condition=Failed job/akkakv-scale --timeout 2m >/dev/null
expect "the Job's exit code" 2 "$(kube get pods --selector job-name=akkakv-scale -o jsonpath='{..terminated.exitCode}')"
! is_ready akkakv-0-1 || fail "a rollback has created an empty store"
echo "The chart works."
