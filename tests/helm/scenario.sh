# Checks the chart's templates, and runs repair.sh and scale.sh, or those that the variable SCENARIOS names.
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
eventually() { for _ in $(seq 240); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.5; done; fail "timed out: $*"; }
secret() { kube get secret "$1" -o go-template="{{index .data \"$2\" | base64decode}}"; }
log_in() { password=$(secret akkakv-auth password) && secret akkakv-tls ca.crt >ca.crt; }
uninstall() { must release uninstall akkakv --wait && eventually pods_are 0; }
first_pods() { kube get pod akkakv-0-{1,2,3} -o jsonpath='{.items[*].metadata.uid} {..restartCount}'; }
pods_are() { [ "$(kube get pods --selector app.kubernetes.io/component=server -o name | wc -l)" -eq "$1" ]; }
is_ready() { [ "$(kube get pod "$1" -o jsonpath='{.status.conditions[?(@.type=="Ready")].status}')" = True ]; }

lose_volumes() {
  kube delete pvc --wait=false "${@/#/data-}" >/dev/null
  kube delete pod "$@" >/dev/null
}

must release lint --strict "$chart"
refused "/replicas" template akkakv "$chart" --kube-version 1.31 --set replicas=2
refused "replicaCount" template akkakv "$chart" --kube-version 1.31 --set replicaCount=5
refused "require redisCluster=true" template akkakv "$chart" --kube-version 1.31 --set shards=2
refused "is set by the chart" template akkakv "$chart" --kube-version 1.31 --set settings.bootstrap=on
alerts=$(grep -c 'alert:' "$root/deploy/alerts.yaml")
must release template akkakv "$chart" --kube-version 1.31 --set prometheusRule.enabled=true,podMonitor.enabled=true,backup.target=s3://b/
expect "alert rules" "$alerts" "$(grep -c 'alert:' helm.out)"
must release template akkakv "$chart" --kube-version 1.31 --set prometheusRule.enabled=true
expect "alert rules without backups" "$((alerts - 1)) 0" "$(grep -c 'alert:' helm.out) $(grep -c AkkaKvNoBackup helm.out)"

kubectl create namespace store >/dev/null
kubectl label namespace store pod-security.kubernetes.io/enforce=restricted >/dev/null
refused "with the final slash" template akkakv "$chart" --kube-version 1.31 --set backup.target=s3://bucket/file
helm template akkakv "$chart" --kube-version 1.31 --namespace store --show-only templates/backup.yaml \
  --set backup.target=s3://bucket/prefix/,backup.existingSecret=s3,backup.serviceAccountName=backup,backup.env.AWS_REGION=local \
  --set backup.caSecret=authority 2>helm.out |
  kube create --dry-run=server --warnings-as-errors --filename - >/dev/null

for scenario in ${SCENARIOS:-repair scale}; do source "$root/tests/helm/$scenario.sh"; done
echo "The chart works."
