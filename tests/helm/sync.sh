# Applies the output of `helm template` in the phases of Argo CD, to pods that have only IPv6. It needs kubelet.py.
synchronize() {
  must release template akkakv "$chart" --kube-version 1.31 "${small[@]}" --set auth.existingSecret=own,tls.existingSecret=own \
    --set podAnnotations.test/network=ipv6,jobs.podAnnotations.test/network=ipv6 "$@"
  awk -v RS='\n---\n' '{ print "---\n" $0 >(/hook: PreSync/ ? "presync.yaml" : "sync.yaml") }' helm.out
  kube delete job akkakv-{shrink,scale} --ignore-not-found >/dev/null
  kube apply --filename presync.yaml >/dev/null
  [ "$(outcome akkakv-shrink)" = Complete ] || { echo Refused; return; }
  kube apply --filename sync.yaml >/dev/null
  outcome akkakv-scale
}

password=own-password
openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out ca.crt -subj /CN=own \
  -addext "subjectAltName=DNS:*.akkakv-servers.store.svc.cluster.local,DNS:${service%:*},DNS:localhost" 2>/dev/null
kube create secret generic own --from-literal password=$password --from-file tls.key,ca.crt,tls.crt=ca.crt >/dev/null

expect "a first sync without numbers" Refused "$(synchronize)"
expect "the first sync" Failed "$(synchronize --set replicas=3,shards=1,redisCluster=true)"
expect "the Job that creates the store" Complete "$(run_job init)"
set_data
eventually client_in akkakv-0-2 --servers localhost:6379 PING
expect "forwarded port" PONG "$(client_in akkakv-0-2 --servers localhost:6379 PING)"
expect "a sync that scales" Complete "$(synchronize --set replicas=1,shards=2,redisCluster=true)"
expect "a sync without shards" Refused "$(synchronize --set replicas=1,redisCluster=true)"
grep -q "shards is absent" logs/akkakv-shrink-* || fail "the hook does not name the absent value"
has_data "sync over IPv6"

lose_volumes akkakv-{0,1}-1
expect "a sync without data" Failed "$(synchronize --set replicas=1,shards=2,redisCluster=true)"
expect "the Job's exit code" 2 "$(kube get pods --selector job-name=akkakv-scale -o jsonpath='{..terminated.exitCode}')"
! is_ready akkakv-0-1 || fail "a sync has created an empty store"
kube delete --filename presync.yaml,sync.yaml >/dev/null
delete_claims
passed "sync after all volumes are lost"
