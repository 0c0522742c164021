# Prometheus alert rules for AkkaKv: add this file to rule_files. They suit scrape intervals up to the default of one minute.
# The label job identifies a cluster. If several clusters share a job, add the label that tells them apart to each "by" and "on".
groups:
  - name: akkakv-cluster
    rules:
      - alert: AkkaKvUnavailable
        expr: count by (job) (last_over_time(akkakv_ready[1d])) unless on (job) akkakv_ready == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: AkkaKv cluster {{ $labels.job }} has no ready server
          description: No majority of the servers is running and connected, or none can be scraped. Run `akkakv doctor`.
      # Each shard of a deployment is a cluster of its own, and needs its own job.
      - alert: AkkaKvDifferentClusters
        expr: count by (job) (count by (job, cluster_id) (akkakv_cluster_info)) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The servers of AkkaKv cluster {{ $labels.job }} belong to different clusters, each with data of its own
          description: The labels of akkakv_cluster_info show the groups. Run `akkakv status` with the addresses of all servers.
      - alert: AkkaKvChecksumDisputed
        expr: max by (job) (akkakv_checksum_disputed) == 1
        labels: { severity: critical }
        annotations:
          summary: AkkaKv cluster {{ $labels.job }} holds differing data, and no majority agrees
          description: Take a backup from each server, then start any server that is down. See "Diverged data" in docs/troubleshoot.md.
      - alert: AkkaKvUnreadableSnapshot
        expr: akkakv_snapshot_unreadable == 1
        labels: { severity: critical }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} wrote a snapshot that did not read back, so its log is growing
          description: No data is lost. See "Unreadable snapshots" in docs/troubleshoot.md.
      - alert: AkkaKvOutOfMemory
        expr: max by (job) (akkakv_out_of_memory) == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: AkkaKv cluster {{ $labels.job }} has reached max-memory or max-data and rejects writes
          description: Run `akkakv status`, which names the limit to raise and its server.
      - alert: AkkaKvTimeAhead
        expr: max by (job) (akkakv_clock_lead_seconds) > 5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The time of AkkaKv cluster {{ $labels.job }} is ahead of its servers' clocks
          description: The clocks have been set back. See "Wrong clocks" in docs/troubleshoot.md.
      - alert: AkkaKvFrequentLeaderChanges
        expr: min by (job) (changes(akkakv_epoch_round[30m])) > 5 unless on (job) changes(akkakv_roster_version[30m]) > 0
        labels: { severity: warning }
        annotations:
          summary: AkkaKv cluster {{ $labels.job }} has changed its leader more than five times in 30 minutes
          description: Each change pauses writes. Check the servers' logs for pauses, slow disks and lost connections.
      - alert: AkkaKvStandbyLeader
        expr: max by (job) (akkakv_leader_standby) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv cluster {{ $labels.job }} has been led by a standby for 10 minutes
          description: The leader returns to the cluster singleton's server once all servers are healthy. Run `akkakv doctor`.

  # These expect a backup every day. Remove them for a store that needs no backups.
  - name: akkakv-backups
    rules:
      - alert: AkkaKvBackupOld
        expr: time() - (max by (job) (akkakv_last_backup_timestamp_seconds) > 0) > 26 * 3600
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The last verified backup of AkkaKv cluster {{ $labels.job }} is {{ $value | humanizeDuration }} old
          description: Check the output of the job that runs `akkakv backup`. See "Monitor backups" in docs/backup.md.
      # Only a continuous backup records its time every minute. After 26 hours, AkkaKvBackupOld takes over.
      - alert: AkkaKvArchiveBehind
        expr: >-
          time() - max by (job) (akkakv_last_backup_timestamp_seconds) > 180
          and max by (job) (max_over_time(changes(akkakv_last_backup_timestamp_seconds[5m])[26h:2m])) >= 2
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The continuous backup of AkkaKv cluster {{ $labels.job }} is {{ $value | humanizeDuration }} behind
          description: Check the output of `akkakv backup --follow`. See "Continuous backup" in docs/backup.md.
      - alert: AkkaKvNoBackup
        expr: max by (job) (akkakv_last_backup_timestamp_seconds) == 0
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: AkkaKv cluster {{ $labels.job }} has never recorded a backup
          description: Schedule `akkakv backup`, or check the output of its job. See "Monitor backups" in docs/backup.md.

  # The leader's diagnosis, which every server exports. It covers a server that cannot be scraped. The label peer is the server's id.
  - name: akkakv-peers
    rules:
      - alert: AkkaKvPeerUnreachable
        expr: >-
          max by (job, peer) (akkakv_peer_condition{condition="unreachable"}) == 1
          unless on (job, peer) akkakv_peer_role{role="learner"} == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv server {{ $labels.peer }} is stopped, frozen or isolated
          description: Start it, or check its log, its machine and its stream port.
      - alert: AkkaKvPeerCutOff
        expr: max by (job, peer) (akkakv_peer_condition{condition="cut_off"}) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv server {{ $labels.peer }} is running, but does not answer the leader
          description: Check the network and the firewall between it and the leader, for the stream port in both directions.
      - alert: AkkaKvPeerDiskStalled
        expr: max by (job, peer) (akkakv_peer_condition{condition="disk_stalled"}) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv server {{ $labels.peer }} has a disk that does not complete writes
          description: Check its disk and the kernel log. If the disk has failed, replace it.
      - alert: AkkaKvPeerSlow
        expr: max by (job, peer) (avg_over_time(akkakv_peer_condition{condition="slow"}[10m])) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv server {{ $labels.peer }} is slow and has no read lease most of the time
          description: Check its fsync latency, its CPU load and its distance from the leader.
      - alert: AkkaKvPeerBehind
        expr: max by (job, peer) (akkakv_peer_condition{condition=~"catching_up|uninitialized"}) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv server {{ $labels.peer }} has been catching up for 30 minutes
          description: If akkakv_peer_lag does not shrink, check its log, its disk and its network.
      - alert: AkkaKvReadReplicaBehind
        expr: >-
          max by (job, peer) (akkakv_peer_behind_seconds) > 30
          and max by (job, peer) (akkakv_peer_role{role="read_replica"}) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv read replica {{ $labels.peer }} is {{ $value | humanizeDuration }} behind
          description: As a standby, it would lose these writes. Check its log, its disk and its network.
      - alert: AkkaKvMembershipChangeStalled
        expr: max by (job, peer) (akkakv_peer_role{role=~"learner|leaving"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: AkkaKv server {{ $labels.peer }} has been joining or leaving for an hour
          description: Run `akkakv member list` to see what the change waits for.

  - name: akkakv-servers
    rules:
      - alert: AkkaKvScrapeFailed
        expr: up == 0 and on (job, instance) last_over_time(akkakv_ready[1d])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} cannot be scraped
          description: Start the server, or check its HTTP port.
      - alert: AkkaKvNotReady
        expr: akkakv_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} serves no clients
          description: It is loading or catching up, or cannot reach a majority. Run `akkakv doctor`.
      - alert: AkkaKvStuck
        expr: akkakv_stall_seconds > 60
        labels: { severity: critical }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} has a thread or a disk write that is stuck
          description: /healthz names the cause. Check its disk, then restart it.
      - alert: AkkaKvDiverged
        expr: max_over_time(akkakv_diverged[15m]) == 1
        labels: { severity: critical }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} holds or held data that differs from the majority's
          description: Test the machine's memory. See "Diverged data" in docs/troubleshoot.md.
      - alert: AkkaKvDamagedFiles
        expr: increase(akkakv_damaged_files_total[1d]) > 0 or akkakv_snapshot_damaged == 1
        labels: { severity: warning }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} has found damaged files on its disk
          description: Check the disk. Do not restart while akkakv_snapshot_damaged is 1. See "Scrub" in docs/troubleshoot.md.
      - alert: AkkaKvDamagedValues
        expr: akkakv_tiering_damaged_values > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} has damaged cold values that no other server has repaired
          description: Check the disk. Reads of these keys fail until they are set or deleted.
      - alert: AkkaKvDiskFull
        expr: akkakv_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} has a full disk
          description: Remove other programs' files, or add disk space. Writes fail when a majority of the disks is full.
      - alert: AkkaKvCertificateExpiring
        expr: 0 < akkakv_certificate_remaining_seconds < 20 * 86400
        labels: { severity: warning }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} has a certificate ({{ $labels.kind }}) that expires in {{ $value | humanizeDuration }}
          description: Its log names the file. Replace it; the server reloads it without a restart.
      - alert: AkkaKvCertificateExpired
        expr: akkakv_certificate_remaining_seconds <= 0
        labels: { severity: critical }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} has an expired certificate ({{ $labels.kind }}), so new TLS connections fail
          description: Its log names the file. Replace it; the server reloads it without a restart.
      - alert: AkkaKvSlowFsync
        expr: rate(akkakv_log_slow_syncs_total[5m]) / rate(akkakv_log_syncs_total[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: AkkaKv at {{ $labels.instance }} needs over 50 ms for more than a tenth of its fsyncs
          description: Check the disk's load and its IOPS limit.
