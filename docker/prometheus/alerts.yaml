# Alert rules for Conclave. Scrape each cluster as one job whose name contains "conclave".
# The job filter keeps these rules away from etcd, which exports the same etcd_ metrics.
groups:
  - name: conclave-availability
    rules:
      - alert: ConclaveMemberDown
        expr: up{job=~".*conclave.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is unreachable. Restart or replace it before another member fails.'
      - alert: ConclaveQuorumLost
        expr: sum by (job) (up{job=~".*conclave.*"}) <= count by (job) (up{job=~".*conclave.*"}) / 2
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
