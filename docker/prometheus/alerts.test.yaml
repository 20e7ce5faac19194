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

  - name: a member that stays out of service, and one that has returned
    interval: 1m
    input_series:
      - { series: 'conclave_server_out_of_service{job="conclave", instance="a", cause="full"}', values: 1x3 }
      - {
          series: 'conclave_server_out_of_service{job="conclave", instance="b", cause="stalled"}',
          values: 1 stale,
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ConclaveMemberOutOfService", job="conclave", instance="a"}', value: 1 }

  - name: a clock that is behind, a correct one, and one that was corrected
    interval: 1m
    input_series:
      - { series: 'conclave_server_clock_offset_seconds{job="conclave", instance="a"}', values: -90x6 }
      - { series: 'conclave_server_clock_offset_seconds{job="conclave", instance="b"}', values: 0.2x6 }
      - { series: 'conclave_server_clock_offset_seconds{job="conclave", instance="c"}', values: 90x3 0x3 }
    promql_expr_test:
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="ConclaveClockSkew", job="conclave", instance="a"}', value: 1 }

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

  - name: a needed or standalone center does not respond
    interval: 1m
    input_series:
      - series: 'up{job="conclave", instance="c", standalone="center"}'
        values: 1x69 0x70
      - series: 'conclave_center_up{job="conclave", instance="a"}'
        values: 1x69 0x70
      - series: 'conclave_center_up{job="conclave", instance="b"}'
        values: 0x140
      - series: 'conclave_center_needed{job="conclave", instance="a"}'
        values: 1x140
      - series: 'conclave_center_needed{job="conclave", instance="b"}'
        values: 0x140
    promql_expr_test:
      - { expr: *firing, eval_time: 71m, exp_samples: [] }
      - expr: *firing
        eval_time: 78m
        exp_samples:
          - { labels: '{alertname="ConclaveCenterDown", job="conclave", instance="a"}', value: 1 }
          - { labels: '{alertname="ConclaveCenterDown", job="conclave", instance="c"}', value: 1 }

  - name: a center restarted more than three times in 15 minutes
    interval: 1m
    input_series:
      - series: 'conclave_center_restarts_total{job="conclave", instance="a"}'
        values: 0x69 1+1x70
      - series: 'conclave_center_restarts_total{job="conclave", instance="b"}'
        values: 0x60 1x80
      - series: 'conclave_center_start_time_seconds{job="conclave", instance="c", standalone="center"}'
        values: 0x69 1+60x70
    promql_expr_test:
      - { expr: *firing, eval_time: 69m, exp_samples: [] }
      - expr: *firing
        eval_time: 76m
        exp_samples:
          - { labels: '{alertname="ConclaveCenterRestarting", job="conclave", instance="a"}', value: 1 }
          - { labels: '{alertname="ConclaveCenterRestarting", job="conclave", instance="c"}', value: 1 }

  - name: over 5% of reads or of writes get a 5xx status
    interval: 1m
    input_series:
      - series: 'conclave_center_requests_total{job="conclave", instance="a", kind="write", code="5xx"}'
        values: 0x69 1+1x70
      - series: 'conclave_center_requests_total{job="conclave", instance="a", kind="write", code="4xx"}'
        values: 0+5x140
      - series: 'conclave_center_requests_total{job="conclave", instance="a", kind="read", code="5xx"}'
        values: 0+1x140
      - series: 'conclave_center_requests_total{job="conclave", instance="a", kind="read", code="2xx"}'
        values: 0+999x140
    promql_expr_test:
      - { expr: *firing, eval_time: 79m, exp_samples: [] }
      - expr: *firing
        eval_time: 86m
        exp_samples:
          - { labels: '{alertname="ConclaveCenterRequestsFailing", job="conclave", instance="a"}', value: 1 }

  - name: a job fails on at least one center
    interval: 1m
    input_series:
      - series: 'conclave_center_job_failing{job="conclave", instance="a", name="purge"}'
        values: 0x69 1x70
      - series: 'conclave_center_job_failing{job="conclave", instance="b", name="purge"}'
        values: 0x69 1x70
    promql_expr_test:
      - { expr: *firing, eval_time: 79m, exp_samples: [] }
      - expr: *firing
        eval_time: 86m
        exp_samples:
          - { labels: '{alertname="ConclaveCenterJobFailing", job="conclave"}', value: 1 }

  - name: a center cannot read rollouts, webhooks, the keyring or instances
    interval: 1m
    input_series:
      - series: 'conclave_center_collector_up{job="conclave", instance="a", collector="keyring"}'
        values: 1x69 0x70
      - series: 'conclave_center_collector_up{job="conclave", instance="a", collector="webhooks"}'
        values: 1x69 0x70
    promql_expr_test:
      - { expr: *firing, eval_time: 74m, exp_samples: [] }
      - expr: *firing
        eval_time: 81m
        exp_samples:
          - { labels: '{alertname="ConclaveCenterMetricsMissing", job="conclave", instance="a"}', value: 1 }

  - name: a rollout is stalled, held or unreadable
    interval: 1m
    input_series:
      - series: 'conclave_center_rollouts{job="conclave", instance="a", state="stalled"}'
        values: 0x69 1x70
      - series: 'conclave_center_rollouts{job="conclave", instance="b", state="stalled"}'
        values: 0x69 1x70
      - series: 'conclave_center_rollouts{job="conclave", instance="a", state="paused"}'
        values: 1x140
    promql_expr_test:
      - { expr: *firing, eval_time: 84m, exp_samples: [] }
      - expr: *firing
        eval_time: 91m
        exp_samples:
          - { labels: '{alertname="ConclaveRolloutStalled", job="conclave"}', value: 1 }

  - name: a failure aborted a rollout in the last 15 minutes
    interval: 1m
    input_series:
      - series: 'conclave_center_rollouts_recently_failed{job="conclave", instance="a"}'
        values: 0x69 1x70
      - series: 'conclave_center_rollouts_recently_failed{job="conclave", instance="b"}'
        values: 0x69 1x70
    promql_expr_test:
      - { expr: *firing, eval_time: 69m, exp_samples: [] }
      - expr: *firing
        eval_time: 76m
        exp_samples:
          - { labels: '{alertname="ConclaveRolloutFailed", job="conclave"}', value: 1 }

  - name: a webhook is neither `idle` nor `ok`
    interval: 1m
    input_series:
      - series: 'conclave_center_webhooks{job="conclave", instance="a", state="retrying"}'
        values: 0x69 1x70
      - series: 'conclave_center_webhooks{job="conclave", instance="b", state="retrying"}'
        values: 0x69 1x70
      - series: 'conclave_center_webhooks{job="conclave", instance="a", state="ok"}'
        values: 1x140
    promql_expr_test:
      - { expr: *firing, eval_time: 84m, exp_samples: [] }
      - expr: *firing
        eval_time: 91m
        exp_samples:
          - { labels: '{alertname="ConclaveWebhookFailing", job="conclave"}', value: 1 }

  - name: a center lacks a master key that stored data needs
    interval: 1m
    input_series:
      - series: 'conclave_center_keyring_missing_keys{job="conclave", instance="a"}'
        values: 0x69 1x70
      - series: 'conclave_center_keyring_missing_keys{job="conclave", instance="b"}'
        values: 0x140
    promql_expr_test:
      - { expr: *firing, eval_time: 74m, exp_samples: [] }
      - expr: *firing
        eval_time: 81m
        exp_samples:
          - { labels: '{alertname="ConclaveMasterKeyMissing", job="conclave", instance="a"}', value: 1 }

  - name: stored data needs more than one master key
    interval: 1m
    input_series:
      - series: 'conclave_center_keyring_needed_keys{job="conclave", instance="a"}'
        values: 1x69 2x70
      - series: 'conclave_center_keyring_needed_keys{job="conclave", instance="b"}'
        values: 1x69 2x70
    promql_expr_test:
      - { expr: *firing, eval_time: 99m, exp_samples: [] }
      - expr: *firing
        eval_time: 106m
        exp_samples:
          - { labels: '{alertname="ConclaveRewrapUnfinished", job="conclave"}', value: 1 }

  - name: an instance rejects a release
    interval: 1m
    input_series:
      - series: 'conclave_center_instances{job="conclave", instance="a", state="rejected", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_instances{job="conclave", instance="b", state="rejected", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_instances{job="conclave", instance="a", state="pending", production="true"}'
        values: 9x140
    promql_expr_test:
      - { expr: *firing, eval_time: 74m, exp_samples: [] }
      - expr: *firing
        eval_time: 81m
        exp_samples:
          - { labels: '{alertname="ConclaveInstancesRejecting", job="conclave"}', value: 1 }

  - name: an instance fails its health check
    interval: 1m
    input_series:
      - series: 'conclave_center_instances{job="conclave", instance="a", state="unhealthy", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_instances{job="conclave", instance="b", state="unhealthy", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_instances{job="conclave", instance="a", state="pending", production="true"}'
        values: 9x140
    promql_expr_test:
      - { expr: *firing, eval_time: 79m, exp_samples: [] }
      - expr: *firing
        eval_time: 86m
        exp_samples:
          - { labels: '{alertname="ConclaveInstancesUnhealthy", job="conclave"}', value: 1 }

  - name: a scheduled job is overdue
    interval: 1m
    input_series:
      - series: 'conclave_center_scheduled_jobs{job="conclave", instance="a", state="overdue", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_scheduled_jobs{job="conclave", instance="b", state="overdue", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_scheduled_jobs{job="conclave", instance="a", state="ok", production="true"}'
        values: 9x140
    promql_expr_test:
      - { expr: *firing, eval_time: 69m, exp_samples: [] }
      - expr: *firing
        eval_time: 71m
        exp_samples:
          - { labels: '{alertname="ConclaveScheduledJobUnhealthy", job="conclave"}', value: 1 }

  - name: an instance stopped reporting without a clean shutdown
    interval: 1m
    input_series:
      - series: 'conclave_center_instances{job="conclave", instance="a", state="missing", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_instances{job="conclave", instance="b", state="missing", production="true"}'
        values: 0x69 1x70
      - series: 'conclave_center_instances{job="conclave", instance="a", state="pending", production="true"}'
        values: 9x140
    promql_expr_test:
      - { expr: *firing, eval_time: 79m, exp_samples: [] }
      - expr: *firing
        eval_time: 86m
        exp_samples:
          - { labels: '{alertname="ConclaveInstancesMissing", job="conclave"}', value: 1 }
