# Alert rules for Conclave. Scrape each cluster as one job whose name contains "conclave".
# The job filter keeps these rules away from etcd, which exports the same etcd_ metrics.
# Give the target of each standalone config center the label standalone="center", so that it does not count as a member.
# The manual has the next step for each alert, in docs/operations/monitoring.md#alerts.
groups:
  - name: conclave-availability
    rules:
      - alert: ConclaveMemberDown
        expr: up{job=~".*conclave.*", standalone!="center"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is unreachable. Restart or replace it before another member fails.'
      # ConclaveMemberDamaged and ConclaveMemberDiverged cover the cause "damaged".
      - alert: ConclaveMemberOutOfService
        expr: conclave_server_out_of_service{job=~".*conclave.*", cause!="damaged"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is out of service ({{ $labels.cause }}). Check its disk and peer network before another member fails.'
      - alert: ConclaveClockSkew
        expr: abs(conclave_server_clock_offset_seconds{job=~".*conclave.*"}) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.instance }} differs from the other members by {{ $value | humanizeDuration }}. Synchronize it with NTP.'
      - alert: ConclaveQuorumLost
        expr: sum by (job) (up{job=~".*conclave.*", standalone!="center"}) <= count by (job) (up{job=~".*conclave.*", standalone!="center"}) / 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'At least half of the members of {{ $labels.job }} are unreachable. Restart them.'
      - alert: ConclaveNoLeader
        expr: etcd_server_has_leader{job=~".*conclave.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no leader. Check the other members and the peer network.'
      - alert: ConclaveFrequentElections
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*conclave.*"}[15m]) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} sees frequent leader changes. Check CPU, disk and network latency.'
      - alert: ConclaveSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*conclave.*"}[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'WAL syncs on {{ $labels.instance }} take over 100 ms. Use a faster or dedicated disk.'
      - alert: ConclaveOverloaded
        expr: conclave_event_loop_delay_seconds{job=~".*conclave.*", quantile="0.99"} > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is too busy to send heartbeats on time. Add CPU or reduce the load.'

  - name: conclave-data
    rules:
      - alert: ConclaveQuotaNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*conclave.*"} / (etcd_server_quota_backend_bytes > 0) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has used 80% of its quota. Shorten the retention or raise the quota.'
      - alert: ConclaveStoreFull
        expr: max by (job) (etcd_debugging_server_alarms{job=~".*conclave.*", alarm_type="NOSPACE"}) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} is full and rejects writes. Run `conclave alarm recover`.'
      - alert: ConclaveDataCorrupt
        expr: max by (job) (etcd_debugging_server_alarms{job=~".*conclave.*", alarm_type="CORRUPT"}) > 0
        labels: { severity: critical }
        annotations:
          summary: 'The members of {{ $labels.job }} disagree and reject writes. Replace the corrupt members.'
      # A repair can be over before the next scrape.
      - alert: ConclaveMemberDamaged
        expr: conclave_server_data_damaged{job=~".*conclave.*"} > 0 or increase(conclave_server_data_damage_total{job=~".*conclave.*"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has found damaged data. Check its log and disk. If every member is damaged, restore a backup.'
      - alert: ConclaveMemberDiverged
        expr: conclave_server_integrity{job=~".*conclave.*"} > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} differs from the majority. If this recurs, replace its machine.'

  - name: conclave-backups
    rules:
      - alert: ConclaveBackupsDisabled
        expr: max by (job) (conclave_backup_enabled{job=~".*conclave.*"}) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'No member of {{ $labels.job }} takes backups. Set --backup-dir.'
      # Three intervals of one hour. The timestamp is 0 before the first backup, so this also fires if there never was one.
      - alert: ConclaveBackupOverdue
        expr: |
          time() - max by (job) (conclave_backup_last_success_timestamp_seconds{job=~".*conclave.*"}) > 3 * 3600
          and max by (job) (conclave_backup_enabled) == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has no backup from the last three hours. Check the logs and backup volumes.'
      - alert: ConclaveBackupFailing
        expr: increase(conclave_backup_failures_total{job=~".*conclave.*"}[10m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Backups on {{ $labels.instance }} keep failing. Its log gives the cause.'

  - name: conclave-security
    rules:
      - alert: ConclaveCertificateExpiring
        expr: min by (job, instance) (conclave_certificate_expiry_timestamp_seconds{job=~".*conclave.*"}) - time() < 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A certificate on {{ $labels.instance }} has less than 14 days left. Replace its files.'
      - alert: ConclaveAuthenticationDisabled
        expr: max by (job) (conclave_auth_enabled{job=~".*conclave.*"}) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'Authentication is disabled on {{ $labels.job }}. Create an administrator and enable it.'

  # Every center reports the same cluster-wide figures, so their rules take the maximum of the job.
  - name: conclave-center
    rules:
      - alert: ConclaveCenterDown
        expr: |
          (conclave_center_up{job=~".*conclave.*"} == 0 and conclave_center_needed == 1)
          or up{job=~".*conclave.*", standalone="center"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The config center on {{ $labels.instance }} is down or hangs. Its log gives the cause.'
      - alert: ConclaveCenterRestarting
        expr: |
          increase(conclave_center_restarts_total{job=~".*conclave.*"}[15m]) > 3
          or changes(conclave_center_start_time_seconds{job=~".*conclave.*"}[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: 'The config center on {{ $labels.instance }} keeps restarting. Check its log and memory limit.'
      - alert: ConclaveCenterRequestsFailing
        expr: |
          sum by (job, instance, kind) (rate(conclave_center_requests_total{job=~".*conclave.*", code="5xx"}[5m]))
          / sum by (job, instance, kind) (rate(conclave_center_requests_total[5m])) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Over 5% of config center {{ $labels.kind }}s on {{ $labels.instance }} fail. Check the store and the log.'
      - alert: ConclaveCenterJobFailing
        expr: max by (job, name) (conclave_center_job_failing{job=~".*conclave.*"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The background job {{ $labels.name }} of {{ $labels.job }} keeps failing. The Cluster page gives the cause.'
      - alert: ConclaveCenterMetricsMissing
        expr: min by (job, instance) (conclave_center_collector_up{job=~".*conclave.*"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The config center on {{ $labels.instance }} cannot read the state that other alerts need. Check the store and the log.'
      - alert: ConclaveRolloutStalled
        expr: max by (job) (conclave_center_rollouts{job=~".*conclave.*", state=~"stalled|held|unreadable"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A rollout in {{ $labels.job }} cannot advance. Find it with `conclave config rollout list`.'
      - alert: ConclaveRolloutFailed
        expr: max by (job) (conclave_center_rollouts_recently_failed{job=~".*conclave.*"}) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A rollout in {{ $labels.job }} was aborted automatically. Find it with `conclave config rollout list`.'
      - alert: ConclaveWebhookFailing
        expr: max by (job) (sum by (job, instance) (conclave_center_webhooks{job=~".*conclave.*", state!~"idle|ok"})) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A webhook of {{ $labels.job }} is not delivering. Find it with `conclave config webhook list`.'
      - alert: ConclaveMasterKeyMissing
        expr: conclave_center_keyring_missing_keys{job=~".*conclave.*"} > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The config center on {{ $labels.instance }} lacks a master key. Copy the keyring from another center or its backup.'
      - alert: ConclaveRewrapUnfinished
        expr: max by (job) (conclave_center_keyring_needed_keys{job=~".*conclave.*"}) > 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'A master key rotation in {{ $labels.job }} is unfinished. Keep the old key, and repeat the rewrap.'
      - alert: ConclaveInstancesRejecting
        expr: max by (job, production) (conclave_center_instances{job=~".*conclave.*", state="rejected"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Instances in {{ $labels.job }} reject a release. Find them with `conclave config instances`.'
      - alert: ConclaveInstancesUnhealthy
        expr: max by (job, production) (conclave_center_instances{job=~".*conclave.*", state="unhealthy"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Instances in {{ $labels.job }} fail their health checks. Find them with `conclave config instances`.'
      - alert: ConclaveInstancesMissing
        expr: max by (job, production) (conclave_center_instances{job=~".*conclave.*", state="missing"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Instances in {{ $labels.job }} stopped reporting. Find them in the console, and check their logs.'
      - alert: ConclaveScheduledJobUnhealthy
        expr: max by (job, production, state) (conclave_center_scheduled_jobs{job=~".*conclave.*", state!~"ok|unreadable"}) > 0
        labels: { severity: warning }
        annotations:
          summary: 'Scheduled jobs in {{ $labels.job }} need attention ({{ $labels.state }}). Find them with `conclave jobs list --problems`.'
