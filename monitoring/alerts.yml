# Alerts for a Conclave cluster. "critical": people notice already, or will soon. "warning": look at it today.
# Prometheus drops the metrics of a node that does not answer. Only its "up" stays, as 0.
groups:
  - name: conclave
    rules:
      - alert: ConclaveNoLeader
        expr: (max by (job) (conclave_raft_has_leader) or max by (job) (up{job=~"conclave.*"})) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.job }} has no leader, so the chat accepts no messages.'
          description: 'Run "conclave status" to see which nodes are missing. Start them, or repair the network between the nodes.'

      - alert: ConclaveTooFewNodesStore
        expr: >-
          sum by (job) (conclave_raft_in_quorum) < max by (job) (conclave_raft_quorum)
          and max by (job) (conclave_raft_has_leader) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Only {{ $value }} nodes of {{ $labels.job }} can store messages, which is not a majority.'
          description: 'Run "conclave doctor" to see which nodes are down, have a full or hung disk, or lack their data folder. If all are healthy, Prometheus cannot reach them.'

      - alert: ConclaveTwoClusters
        expr: sum by (job) (conclave_raft_is_leader) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.job }} has {{ $value }} leaders, so users are split across clusters.'
          description: 'This happens if "conclave recover" ran while the old cluster was still up. Run "conclave status" for the steps to take.'

      - alert: ConclaveNoTargets
        expr: absent(up{job=~"conclave.*"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus knows no Conclave node, so no other alert can fire.'
          description: 'Check that the name of the job starts with "conclave", and that it lists the nodes or can fetch /metrics/targets.'

      - alert: ConclaveNodeDown
        expr: up{job=~"conclave.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The node {{ with $labels.node }}{{ . }} {{ end }}at {{ $labels.instance }} does not answer.'
          description: 'Start it on its machine, for example with "systemctl start conclave@{{ or $labels.node "ID" }}". The last lines of its log show why it stopped.'

      - alert: ConclaveCannotLoseAnotherNode
        # The second part: only one node has all pictures and files. The others still fetch them, because
        # their disks are new.
        expr: >-
          (sum by (job) (conclave_raft_in_quorum) == max by (job) (conclave_raft_quorum)
          or (sum by (job) (conclave_files_complete) <= 1
          and sum by (job) (conclave_raft_in_quorum) > max by (job) (conclave_raft_quorum)))
          and max by (job) (conclave_raft_voters) > 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'If one more node of {{ $labels.job }} fails, the chat stops, or pictures and files are lost.'
          description: 'Run "conclave doctor" to see which nodes are down, recovering, unable to write, or missing files. Do not stop another node until they are healthy.'

      - alert: ConclaveFilesLost
        expr: min by (job) (conclave_files_lost) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} uploaded files are missing from all nodes of {{ $labels.job }}.'
          description: 'If you have a backup, copy the contents of its .files folder into files/ in the data folder of any node. The other nodes fetch them from there.'

      - alert: ConclaveDiskFullSoon
        expr: >-
          conclave_disk_free_bytes / conclave_disk_size_bytes < 0.1
          or (conclave_disk_free_bytes / conclave_disk_size_bytes < 0.5
          and predict_linear(conclave_disk_free_bytes[6h], 3 * 86400) < 0
          and max_over_time(conclave_disk_free_bytes[1h] offset 5h) > 0)
          or conclave_disk_full == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full or will be soon.'
          description: 'Free up space, or move the data folder to a larger disk. A node with a full disk stores no new messages, and resumes automatically.'

      - alert: ConclaveDiskStalled
        expr: conclave_disk_stalled == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} hangs, so that node counts as down.'
          description: 'Check the disk and "dmesg" on its machine. The node resumes automatically when the disk responds.'

      - alert: ConclaveNoBackup
        # The node that served the last backup may be down, so its last value counts for two more days. A new
        # node has no record of earlier backups. A date over an hour in the future proves nothing.
        expr: >-
          abs(time() - max by (job) (conclave_backup_known_since_timestamp_seconds)) > 2 * 86400
          unless time() - max by (job) (max_over_time((conclave_backup_last_timestamp_seconds <= time() + 3600)[2d:5m])) <= 2 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.job }} has had no backup for two days.'
          description: 'Check the output of the nightly "conclave backup", or create a backup now and store it on another machine. If you back up less often, adjust this rule.'

      - alert: ConclaveNightlyBackupFailed
        # Each machine counts by itself, so that another's backups do not hide its failures.
        expr: >-
          conclave_nightly_backup_failed == 1
          or time() - conclave_nightly_backup_last_run_timestamp_seconds > 2 * 86400
          or conclave_nightly_backup_last_run_timestamp_seconds - time() > 3600
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The nightly backup on the machine of {{ $labels.instance }} was skipped, failed, is dated in the future, or has not run for two days.'
          description: 'Run "conclave doctor" to see the cause and its fix. Then run "systemctl start conclave-backup" on that machine.'

      - alert: ConclaveLimitNearlyReached
        expr: max by (job, limit) (conclave_limit_used_ratio) >= 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.job }} uses {{ $value | humanizePercentage }} of the space that {{ $labels.limit }} allows.'
          description: 'Run "conclave doctor" to see whether the chat will refuse new data or delete old data, and how to raise the limit.'

      - alert: ConclaveChatMemoryNearLimit
        expr: max by (job) (conclave_chat_memory_used_bytes) / max by (job) (conclave_chat_memory_limit_bytes) > 0.85
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The chat of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its memory limit.'
          description: 'At the limit, new messages are rejected. Raise memoryMB or lower historyDays with "conclave limits", and check for large unread mailboxes.'

      - alert: ConclaveHistoryNearLimit
        expr: max by (job) (conclave_history_lines) > 9 * min by (job) (conclave_history_lines_left)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The history of {{ $labels.job }} fills more than 90 % of its space.'
          description: 'At the limit, the oldest messages are deleted, or new ones are refused if whenFull is refuse. "conclave status" shows how many more lines fit. Raise memoryMB or storedMessages with "conclave limits", or keep less history.'

      - alert: ConclaveFrequentElections
        expr: sum by (job) (increase(conclave_raft_elections_total[30m])) > 5
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.job }} has frequent leader elections.'
          description: 'The network is losing packets, or a machine is overloaded. Compare conclave_event_loop_longest_pause_seconds across the nodes. If you cannot fix either, raise timings.electionTimeoutMs on all nodes.'

      - alert: ConclaveFollowerBehind
        expr: conclave_raft_applied_index < on (job) group_left () max by (job) (conclave_raft_commit_index offset 2m)
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is more than two minutes behind the other nodes.'
          description: 'Check the processor, disk and network of its machine. Its clients see old messages until it has caught up.'

      - alert: ConclaveWrongClock
        expr: abs(conclave_clock_error_seconds) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The clock of {{ $labels.instance }} is wrong by {{ $value | humanizeDuration }}.'
          description: 'Correct the clock, and check that a time service such as chrony runs on that machine.'

      - alert: ConclaveCertificateEndsSoon
        expr: conclave_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: 'The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          description: 'If the cluster orders it, "conclave status" says why that fails. Otherwise renew it, and run "conclave https", or replace the files that "tls" names.'

      - alert: ConclaveAlarms
        expr: conclave_alarms > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} warnings.'
          description: 'Run "conclave doctor" to see each warning and its fix.'

      - alert: ConclaveSlowSyncs
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(conclave_disk_sync_duration_seconds_bucket[10m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} is slow: 1% of writes take longer than {{ $value | humanizeDuration }}.'
          description: 'Slow writes delay messages. Check what else uses that disk, or use a faster one.'
