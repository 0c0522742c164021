# Takes a release of the chart through its life while a client writes, and checks after each step that no acknowledged write is lost.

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
  passed "$title ($(wc -l <expected) writes)"
}

must release install akkakv "$chart" "${small[@]}" "${patiently[@]}"
log_in
eventually client_in akkakv-0-2 --servers localhost:6379 PING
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
refused "defaults: redisCluster, replicas, shards" upgrade akkakv "$chart" "${small[@]}" --set image=akkakv:latest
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
  uninstall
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
