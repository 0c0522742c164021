# Upgrades a release of the chart 0.3.0 to declared users and backups, restores one, and then a continuous one.
# It needs kubelet.py and SeaweedFS.
mkdir weed
echo '{"identities": [{"name": "job", "credentials": [{"accessKey": "job", "secretKey": "secret"}], "actions": ["Admin"]}]}' >s3.json
start weed weed server -dir=weed -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=32 \
  -s3 -s3.config=s3.json -s3.port=8333 -s3.localSocket=s3.sock -filer.localSocket=filer.sock
kube create secret generic s3 --from-literal AWS_ACCESS_KEY_ID=job --from-literal AWS_SECRET_ACCESS_KEY=secret >/dev/null
shop_password='two $words "ü" \n'
kube create secret generic users --from-literal "shop=$shop_password" >/dev/null

must release install akkakv "$former_chart" "${small[@]}" --set replicas=1 "${patiently[@]}"
log_in
set_data
# The variable makes .NET behave as on a kernel without IPv6.
must release upgrade akkakv "$chart" --reuse-values "${patiently[@]}" --set env.DOTNET_SYSTEM_NET_DISABLEIPV6=1,serviceAccount.create=true \
  --set 'auth.usersExistingSecret=users,auth.aclUsers.shop.permissions=~key +get +@connection' \
  --set backup.target=s3://backups/,restore.source=s3://backups/,restore.force=true,jobs.podAnnotations.test/network=node \
  --set 'backup.schedule=0 0 31 2 *,backup.existingSecret=s3,backup.env.AWS_REGION=us-east-1' \
  --set-string backup.env.AWS_ENDPOINT_URL=http://127.0.0.1:8333,backup.env.AWS_EC2_METADATA_DISABLED=true
has_data "upgrade from the chart 0.3.0"
expect "a declared user's read" value "$(password=$shop_password ask --user shop GET key)"
expect "a declared user's write" 1 "$(password=$shop_password ask --user shop DEL key 2>&1 | grep -c NOPERM)"
expect "stored users" "OK OK default shop" "$({ ask ACL SETUSER other; ask ACL LOAD; ask ACL USERS; } | xargs)"

eventually curl -fsS -m 10 --aws-sigv4 aws:amz:us-east-1:s3 -u job:secret -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -X PUT \
  http://127.0.0.1:8333/backups
expect "the backup" Complete "$(run_job backup)"
expect "SET" OK "$(ask SET key mistake)"
expect "the restore" Complete "$(run_job restore)"
has_data "restore from S3"

expect "SET" OK "$(ask SET key later)"
kube delete job restore >/dev/null
upgrade restore.users=true
must release rollback akkakv "${patiently[@]}"
expect "a write after the restore" later "$(ask GET key)"

# The Deployment takes the place of the CronJob, and continues its series.
upgrade backup.continuous=true
expect "SET" OK "$(ask SET key archived)"
sleep 2
before=$(date -u +%FT%TZ)
sleep 2
expect "SET" OK "$(ask SET key mistake)"
is_archived() { [ "$(ask BACKUP RECORD 1)" -gt "$(date -d "$before" +%s)000" ]; }
eventually is_archived
upgrade "restore.until=$before"
expect "the restore to a time" Complete "$(run_job restore)"
expect "the value at that time" archived "$(ask GET key)"
kube delete job restore >/dev/null
uninstall
delete_claims
kube delete secret akkakv-{auth,tls} >/dev/null
