# For "promtool test rules": when each alert fires, and that a healthy cluster has none.
rule_files:
  - ../../monitoring/alerts.yml

evaluation_interval: 5m

tests:
  - name: a healthy cluster has no alerts
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n3"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x60' }
      - { series: 'conclave_raft_commit_index{job="conclave", instance="n1"}', values: '0+90000x60' }
      - { series: 'conclave_raft_applied_index{job="conclave", instance="n1"}', values: '0+90000x60' }
      - { series: 'conclave_raft_applied_index{job="conclave", instance="n2"}', values: '0 0+90000x59' }
      - { series: 'conclave_raft_elections_total{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_disk_free_bytes{job="conclave", instance="n1"}', values: '50x60' }
      - { series: 'conclave_disk_size_bytes{job="conclave", instance="n1"}', values: '100x60' }
      - { series: 'conclave_disk_full{job="conclave", instance="n1"}', values: '0x60' }
      - { series: 'conclave_disk_stalled{job="conclave", instance="n1"}', values: '0x60' }
      - { series: 'conclave_limit_used_ratio{job="conclave", limit="filesMB"}', values: '0.79x60' }
      - { series: 'conclave_chat_memory_used_bytes{job="conclave", instance="n1"}', values: '50x60' }
      - { series: 'conclave_chat_memory_limit_bytes{job="conclave", instance="n1"}', values: '100x60' }
      - { series: 'conclave_clock_error_seconds{job="conclave", instance="n1"}', values: '0x60' }
      - {
          series: 'conclave_backup_known_since_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-900000x60',
        }
      - {
          series: 'conclave_backup_last_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-90000x60',
        }
      - { series: 'conclave_alarms{job="conclave", instance="n1"}', values: '0x60' }
      - {
          series: 'conclave_certificate_expiry_timestamp_seconds{job="conclave", instance="n1"}',
          values: '2000000x60',
        }
      - {
          series: 'conclave_disk_sync_duration_seconds_bucket{job="conclave", instance="n1", le="0.01"}',
          values: '0+100x60',
        }
      - {
          series: 'conclave_disk_sync_duration_seconds_bucket{job="conclave", instance="n1", le="+Inf"}',
          values: '0+100x60',
        }
    promql_expr_test:
      - { expr: 'ALERTS', eval_time: 1h, exp_samples: [] }

  - name: everything that can be wrong has its alert
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '0x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n1"}', values: '0x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x60' }
      - { series: 'conclave_raft_commit_index{job="conclave", instance="n1"}', values: '0+10x60' }
      - { series: 'conclave_raft_applied_index{job="conclave", instance="n2"}', values: '5x60' }
      - { series: 'conclave_raft_elections_total{job="conclave", instance="n1"}', values: '0+1x60' }
      - { series: 'conclave_disk_free_bytes{job="conclave", instance="n1"}', values: '90x60' }
      - { series: 'conclave_disk_size_bytes{job="conclave", instance="n1"}', values: '1000x60' }
      - { series: 'conclave_disk_stalled{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_chat_memory_used_bytes{job="conclave", instance="n1"}', values: '90x60' }
      - { series: 'conclave_chat_memory_limit_bytes{job="conclave", instance="n1"}', values: '100x60' }
      - { series: 'conclave_limit_used_ratio{job="conclave", limit="filesMB"}', values: '0.8x60' }
      - { series: 'conclave_history_lines{job="conclave", instance="n1"}', values: '950x60' }
      - { series: 'conclave_history_lines_left{job="conclave", instance="n1"}', values: '50x60' }
      - { series: 'conclave_clock_error_seconds{job="conclave", instance="n1"}', values: '-9x60' }
      - {
          series: 'conclave_backup_known_since_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-900000x60',
        }
      - { series: 'conclave_alarms{job="conclave", instance="n1"}', values: '1x60' }
      - {
          series: 'conclave_certificate_expiry_timestamp_seconds{job="conclave", instance="n1"}',
          values: '90000x60',
        }
      - {
          series: 'conclave_disk_sync_duration_seconds_bucket{job="conclave", instance="n1", le="0.25"}',
          values: '0+90x60',
        }
      - {
          series: 'conclave_disk_sync_duration_seconds_bucket{job="conclave", instance="n1", le="1"}',
          values: '0+100x60',
        }
      - {
          series: 'conclave_disk_sync_duration_seconds_bucket{job="conclave", instance="n1", le="+Inf"}',
          values: '0+100x60',
        }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="ConclaveNoLeader"}', value: 1 }
          - { labels: '{alertname="ConclaveNodeDown"}', value: 1 }
          - { labels: '{alertname="ConclaveCannotLoseAnotherNode"}', value: 1 }
          - { labels: '{alertname="ConclaveDiskFullSoon"}', value: 1 }
          - { labels: '{alertname="ConclaveDiskStalled"}', value: 1 }
          - { labels: '{alertname="ConclaveNoBackup"}', value: 1 }
          - { labels: '{alertname="ConclaveLimitNearlyReached"}', value: 1 }
          - { labels: '{alertname="ConclaveChatMemoryNearLimit"}', value: 1 }
          - { labels: '{alertname="ConclaveHistoryNearLimit"}', value: 1 }
          - { labels: '{alertname="ConclaveFrequentElections"}', value: 1 }
          - { labels: '{alertname="ConclaveFollowerBehind"}', value: 1 }
          - { labels: '{alertname="ConclaveWrongClock"}', value: 1 }
          - { labels: '{alertname="ConclaveCertificateEndsSoon"}', value: 1 }
          - { labels: '{alertname="ConclaveAlarms"}', value: 1 }
          - { labels: '{alertname="ConclaveSlowSyncs"}', value: 1 }

  # Prometheus drops the metrics of a dead node. The remaining nodes have no leader if they are not a
  # majority.
  - name: with one dead node, one more would stop the chat
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'up{job="conclave", instance="n2"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n2"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n2"}', values: '3x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n2"}', values: '1x10 1x50' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x10 1x50' }
      - { series: 'up{job="conclave", instance="n3"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n3"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n3"}', values: '3x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n3"}', values: '1x10 1x50' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n3"}', values: '1x10 1x50' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="ConclaveNodeDown", severity="warning"}', value: 1 }
          - { labels: '{alertname="ConclaveCannotLoseAnotherNode", severity="critical"}', value: 1 }

  - name: while only one node has all files, it must not be lost, though the others vote
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x60' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n3"}', values: '1x60' }
      - { series: 'conclave_files_complete{job="conclave", instance="n1"}', values: '0x40 1x20' }
      - { series: 'conclave_files_complete{job="conclave", instance="n2"}', values: '1x10 0x50' }
      - { series: 'conclave_files_complete{job="conclave", instance="n3"}', values: '1x60' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: [] }
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="ConclaveCannotLoseAnotherNode", severity="critical"}', value: 1 }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 50m, exp_samples: [] }

  - name: files that no node has are reported, once all nodes say so
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - { series: 'conclave_files_lost{job="conclave", instance="n1"}', values: '3x60' }
      - { series: 'conclave_files_lost{job="conclave", instance="n2"}', values: '0x20 3x40' }
    promql_expr_test:
      - { expr: 'ALERTS', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="ConclaveFilesLost", severity="warning"}', value: 1 }

  - name: with two dead nodes, the chat stands still, and nothing says that it could lose one more
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'up{job="conclave", instance="n2"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n2"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n2"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n2"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x10 stale' }
      - { series: 'up{job="conclave", instance="n3"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n3"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n3"}', values: '3x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n3"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n3"}', values: '1x10 0x50' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="ConclaveNodeDown", severity="warning"}', value: 2 }
          - { labels: '{alertname="ConclaveNoLeader", severity="critical"}', value: 1 }

  - name: with three dead nodes, there is a critical alert
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'up{job="conclave", instance="n2"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n2"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n2"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n2"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x10 stale' }
      - { series: 'up{job="conclave", instance="n3"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n3"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n3"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n3"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n3"}', values: '1x10 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="ConclaveNodeDown", severity="warning"}', value: 3 }
          - { labels: '{alertname="ConclaveNoLeader", severity="critical"}', value: 1 }

  - name: with one dead node and one full disk, nothing can be stored
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x10 0x50' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n1"}', values: '2x10 stale' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n1"}', values: '3x10 stale' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n1"}', values: '1x10 stale' }
      - { series: 'up{job="conclave", instance="n2"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n2"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n2"}', values: '3x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n2"}', values: '1x10 1x50' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n2"}', values: '1x10 0x50' }
      - { series: 'up{job="conclave", instance="n3"}', values: '1x60' }
      - { series: 'conclave_raft_quorum{job="conclave", instance="n3"}', values: '2x60' }
      - { series: 'conclave_raft_voters{job="conclave", instance="n3"}', values: '3x60' }
      - { series: 'conclave_raft_has_leader{job="conclave", instance="n3"}', values: '1x10 1x50' }
      - { series: 'conclave_raft_in_quorum{job="conclave", instance="n3"}', values: '1x10 1x50' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="ConclaveNodeDown", severity="warning"}', value: 1 }
          - { labels: '{alertname="ConclaveTooFewNodesStore", severity="critical"}', value: 1 }

  - name: a disk that fills up is predicted from hours, not from minutes
    interval: 5m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - { series: 'conclave_disk_size_bytes{job="conclave", instance="n1"}', values: '1000x100' }
      - { series: 'conclave_disk_free_bytes{job="conclave", instance="n1"}', values: '400-2x100' }
      - { series: 'conclave_disk_size_bytes{job="conclave", instance="n2"}', values: '1000x20' }
      - { series: 'conclave_disk_free_bytes{job="conclave", instance="n2"}', values: '_x70 400-5x20' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 450m
        exp_samples:
          - { labels: '{alertname="ConclaveDiskFullSoon", severity="warning"}', value: 1 }

  - name: a backup of a node that died since counts for two days
    interval: 5m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - {
          series: 'conclave_backup_known_since_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-900000x700',
        }
      - {
          series: 'conclave_backup_known_since_timestamp_seconds{job="conclave", instance="n2"}',
          values: '-900000x700',
        }
      - {
          series: 'conclave_backup_last_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-900000x700',
        }
      - {
          series: 'conclave_backup_last_timestamp_seconds{job="conclave", instance="n2"}',
          values: '-1000x40 stale',
        }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 46h
        exp_samples: []

  - name: a missing backup is reported after two days
    interval: 5m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - {
          series: 'conclave_backup_known_since_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-900000x700',
        }
      - {
          series: 'conclave_backup_last_timestamp_seconds{job="conclave", instance="n1"}',
          values: '-1000x700',
        }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 49h
        exp_samples:
          - { labels: '{alertname="ConclaveNoBackup", severity="warning"}', value: 1 }

  # n1 saves its backups, n2 skips them, the timer of n3 has stopped, and n4 never had one.
  - name: a machine without nightly backups is reported although another one has them
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - { series: 'conclave_nightly_backup_failed{job="conclave", instance="n1"}', values: '0x60' }
      - { series: 'conclave_nightly_backup_failed{job="conclave", instance="n2"}', values: '1x60' }
      - { series: 'conclave_nightly_backup_failed{job="conclave", instance="n3"}', values: '0x60' }
      - { series: 'conclave_nightly_backup_failed{job="conclave", instance="n4"}', values: '0x60' }
      - series: 'conclave_nightly_backup_last_run_timestamp_seconds{job="conclave", instance="n1"}'
        values: '-86400x60'
      - series: 'conclave_nightly_backup_last_run_timestamp_seconds{job="conclave", instance="n2"}'
        values: '0x60'
      - series: 'conclave_nightly_backup_last_run_timestamp_seconds{job="conclave", instance="n3"}'
        values: '-180000x60'
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="ConclaveNightlyBackupFailed", instance="n2"}', value: 1 }
          - { labels: '{alertname="ConclaveNightlyBackupFailed", instance="n3"}', value: 1 }

  - name: two clusters under one name
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - { series: 'conclave_raft_is_leader{job="conclave", instance="n1"}', values: '1x60' }
      - { series: 'conclave_raft_is_leader{job="conclave", instance="n2"}', values: '0x20 1x40' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="ConclaveTwoClusters", severity="critical"}', value: 1 }

  - name: a job without targets is reported
    interval: 1m
    input_series:
      - { series: 'up{job="other", instance="n1"}', values: '1x60' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="ConclaveNoTargets"}', value: 1 }

  - name: a backup from the future does not count as recent
    interval: 1m
    input_series:
      - { series: 'up{job="conclave", instance="n1"}', values: '1x700' }
      - series: 'conclave_backup_known_since_timestamp_seconds{job="conclave", instance="n1"}'
        values: '-900000x60'
      - series: 'conclave_backup_last_timestamp_seconds{job="conclave", instance="n1"}'
        values: '30000000x60'
      - series: 'conclave_nightly_backup_last_run_timestamp_seconds{job="conclave", instance="n1"}'
        values: '30000000x60'
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="ConclaveNoBackup"}', value: 1 }
          - { labels: '{alertname="ConclaveNightlyBackupFailed"}', value: 1 }
