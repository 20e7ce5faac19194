# promtool test rules docker/prometheus/alerts.test.yaml
# Each test lists all alerts that are firing, so healthy members and the job "etcd" must raise none.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: one member down, then two
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="a"}', values: 1x20 }
      - { series: 'up{job="conclave", instance="b"}', values: 1x9 0x10 }
      - { series: 'up{job="conclave", instance="c"}', values: 0x20 }
      - { series: 'up{job="etcd", instance="a"}', values: 0x20 }
      - { series: 'etcd_server_has_leader{job="conclave", instance="a"}', values: 1x9 0x10 }
      - { series: 'etcd_server_has_leader{job="etcd", instance="a"}', values: 0x20 }
    promql_expr_test:
      - expr: &firing count by (alertname, job, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="ConclaveMemberDown", job="conclave", instance="c"}', value: 1 }
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ConclaveMemberDown", job="conclave", instance="c"}', value: 1 }
          - { labels: '{alertname="ConclaveQuorumLost", job="conclave"}', value: 1 }
          - { labels: '{alertname="ConclaveNoLeader", job="conclave", instance="a"}', value: 1 }

  - name: a slow member a, and a member b that sees a rolling restart
    interval: 1m
    input_series:
      - { series: 'etcd_server_leader_changes_seen_total{job="conclave", instance="a"}', values: 0+1x20 }
      - {
          series: 'etcd_server_leader_changes_seen_total{job="conclave", instance="b"}',
          values: 0x7 1 2 3x10,
        }
      - {
          series: 'conclave_event_loop_delay_seconds{job="conclave", instance="a", quantile="0.99"}',
          values: 0.2x20,
        }
      - {
          series: 'conclave_event_loop_delay_seconds{job="conclave", instance="b", quantile="0.99"}',
          values: 0.01x20,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="conclave", instance="a", le="0.064"}',
          values: 0+90x20,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="conclave", instance="a", le="0.256"}',
          values: 0+100x20,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="conclave", instance="a", le="+Inf"}',
          values: 0+100x20,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="conclave", instance="b", le="0.064"}',
          values: 0+100x20,
        }
      - {
          series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="conclave", instance="b", le="+Inf"}',
          values: 0+100x20,
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="ConclaveFrequentElections", job="conclave", instance="a"}', value: 1 }
          - { labels: '{alertname="ConclaveOverloaded", job="conclave", instance="a"}', value: 1 }
          - { labels: '{alertname="ConclaveSlowDisk", job="conclave", instance="a"}', value: 1 }

  - name: quota, alarms and integrity
    interval: 1m
    input_series:
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="conclave", instance="a"}', values: 80x10 }
      - { series: 'etcd_server_quota_backend_bytes{job="conclave", instance="a"}', values: 100x10 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="conclave", instance="b"}', values: 79x10 }
      - { series: 'etcd_server_quota_backend_bytes{job="conclave", instance="b"}', values: 100x10 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="conclave", instance="no-quota"}', values: 80x10 }
      - { series: 'etcd_server_quota_backend_bytes{job="conclave", instance="no-quota"}', values: 0x10 }
      - {
          series: 'etcd_debugging_server_alarms{job="conclave", instance="a", alarm_type="NOSPACE"}',
          values: 1x10,
        }
      - {
          series: 'etcd_debugging_server_alarms{job="conclave", instance="b", alarm_type="NOSPACE"}',
          values: 1x10,
        }
      - {
          series: 'etcd_debugging_server_alarms{job="test/conclave", instance="a", alarm_type="CORRUPT"}',
          values: 1x10,
        }
      - { series: 'conclave_server_integrity{job="conclave", instance="a"}', values: 0x10 }
      - { series: 'conclave_server_integrity{job="conclave", instance="b"}', values: 2x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="ConclaveQuotaNearlyFull", job="conclave", instance="a"}', value: 1 }
          - { labels: '{alertname="ConclaveStoreFull", job="conclave"}', value: 1 }
          - { labels: '{alertname="ConclaveDataCorrupt", job="test/conclave"}', value: 1 }
          - { labels: '{alertname="ConclaveMemberDiverged", job="conclave", instance="b"}', value: 1 }

  - name: backups that are disabled, never succeeded, stopped, or fail on one member only
    interval: 1m
    input_series:
      - { series: 'conclave_backup_enabled{job="conclave-off", instance="a"}', values: 0x300 }
      - {
          series: 'conclave_backup_last_success_timestamp_seconds{job="conclave-off", instance="a"}',
          values: 0x300,
        }
      - { series: 'conclave_backup_enabled{job="conclave-never", instance="a"}', values: 1x300 }
      - {
          series: 'conclave_backup_last_success_timestamp_seconds{job="conclave-never", instance="a"}',
          values: 0x300,
        }
      - { series: 'conclave_backup_enabled{job="conclave-old", instance="a"}', values: 1x300 }
      - {
          series: 'conclave_backup_last_success_timestamp_seconds{job="conclave-old", instance="a"}',
          values: 3600x300,
        }
      - { series: 'conclave_backup_enabled{job="conclave", instance="a"}', values: 1x300 }
      - {
          series: 'conclave_backup_last_success_timestamp_seconds{job="conclave", instance="a"}',
          values: 0+60x300,
        }
      - { series: 'conclave_backup_failures_total{job="conclave", instance="a"}', values: 0x289 1x10 }
      - { series: 'conclave_backup_enabled{job="conclave", instance="b"}', values: 1x300 }
      - {
          series: 'conclave_backup_last_success_timestamp_seconds{job="conclave", instance="b"}',
          values: 0x300,
        }
      - { series: 'conclave_backup_failures_total{job="conclave", instance="b"}', values: 0+1x300 }
    promql_expr_test:
      - expr: *firing
        eval_time: 295m
        exp_samples:
          - { labels: '{alertname="ConclaveBackupsDisabled", job="conclave-off"}', value: 1 }
          - { labels: '{alertname="ConclaveBackupOverdue", job="conclave-never"}', value: 1 }
          - { labels: '{alertname="ConclaveBackupOverdue", job="conclave-old"}', value: 1 }
          - { labels: '{alertname="ConclaveBackupFailing", job="conclave", instance="b"}', value: 1 }

  - name: certificates with 13 and 15 days left, and authentication
    interval: 1m
    input_series:
      - {
          series: 'conclave_certificate_expiry_timestamp_seconds{job="conclave", instance="a"}',
          values: 1123200x70,
        }
      - {
          series: 'conclave_certificate_expiry_timestamp_seconds{job="conclave", instance="b"}',
          values: 1296000x70,
        }
      - { series: 'conclave_auth_enabled{job="conclave", instance="a"}', values: 1x70 }
      - { series: 'conclave_auth_enabled{job="conclave-open", instance="a"}', values: 0x70 }
    promql_expr_test:
      - expr: *firing
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="ConclaveCertificateExpiring", job="conclave", instance="a"}', value: 1 }
          - { labels: '{alertname="ConclaveAuthenticationDisabled", job="conclave-open"}', value: 1 }
