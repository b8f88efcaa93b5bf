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
          summary: 'No node of {{ $labels.job }} leads: the chat takes no messages.'
          description: 'Run "conclave status": it names the missing nodes. Start them, or mend the network between the nodes.'

      - alert: ConclaveTooFewNodesStore
        expr: >-
          sum by (job) (conclave_raft_in_quorum) < max by (job) (conclave_raft_quorum)
          and max by (job) (conclave_raft_has_leader) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Only {{ $value }} nodes of {{ $labels.job }} are known to store messages, which is no majority.'
          description: 'Run "conclave doctor": it names the nodes that are down, and those whose disk is full or whose data folder is missing. If the nodes are well, Prometheus does not reach them.'

      - alert: ConclaveTwoClusters
        expr: sum by (job) (conclave_raft_is_leader) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value }} nodes of {{ $labels.job }} lead at the same time: each gets a part of the messages.'
          description: 'There are several clusters, for example after "conclave recover" while the old cluster still ran. Run "conclave status", and stop the nodes of the one that should not be there.'

      - alert: ConclaveNodeDown
        expr: up{job=~"conclave.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'The node {{ with $labels.node }}{{ . }} {{ end }}at {{ $labels.instance }} does not answer.'
          description: 'Start it again on its machine, with "systemctl start conclave@{{ or $labels.node "ID" }}" or as you started it before. "conclave doctor" says what to type. The last lines of its log say why it ended.'

      - alert: ConclaveCannotLoseAnotherNode
        # The second part: only one node has all pictures and files. The others still fetch them, because their disks are new.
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
          description: 'Run "conclave doctor": it names the nodes that are down, recovering, without room on their disks, or still without some files. Do not stop any other node before they are well.'

      - alert: ConclaveFilesLost
        expr: min by (job) (conclave_files_lost) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'No node of {{ $labels.job }} has {{ $value }} of the files that people sent.'
          description: 'If a backup has them, copy them from its folder, such as tuesday.backup.files, into the folder "files" in the data folder of a node. The others fetch them from there.'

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
          description: 'Make room on the disk of the data folder, or move the folder to a larger one. A node with a full disk takes no new messages, and continues by itself when there is room.'

      - alert: ConclaveNoBackup
        # The node that gave the last backup may be down: its word counts for two more days. A node that is new does not know of earlier backups.
        expr: >-
          time() - max by (job) (conclave_backup_known_since_timestamp_seconds) > 2 * 86400
          unless time() - max by (job) (max_over_time(conclave_backup_last_timestamp_seconds[2d])) <= 2 * 86400
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'No backup of {{ $labels.job }} was made for two days.'
          description: 'Look at the output of the nightly "conclave backup", or make one now and keep it on another machine. If you make backups less often, change the times in this rule.'

      - alert: ConclaveChatMemoryNearLimit
        expr: max by (job) (conclave_chat_memory_used_bytes) / max by (job) (conclave_chat_memory_limit_bytes) > 0.85
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The chat of {{ $labels.job }} takes {{ $value | humanizePercentage }} of the memory that it may take.'
          description: 'At the limit, new messages are refused. Keep less history ("conclave limits historyDays=30"), and see that people read their messages.'

      - alert: ConclaveHistoryNearLimit
        expr: max by (job) (conclave_history_lines) > 9 * min by (job) (conclave_history_lines_left)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The history of {{ $labels.job }} fills more than 90 % of its space.'
          description: 'At the limit, the oldest messages are deleted. "conclave status" shows how many more lines fit. Raise the limit ("conclave limits history=keep", then "memoryMB=…"), or keep less history.'

      - alert: ConclaveFrequentElections
        expr: sum by (job) (increase(conclave_raft_elections_total[30m])) > 5
        labels:
          severity: warning
        annotations:
          summary: 'The nodes of {{ $labels.job }} elect a leader again and again.'
          description: 'The network loses packets, or a machine is overloaded: compare conclave_event_loop_longest_pause_seconds of the nodes. If neither can be helped, raise timings.electionTimeoutMs on all nodes.'

      - alert: ConclaveFollowerBehind
        expr: conclave_raft_applied_index < on (job) group_left () max by (job) (conclave_raft_commit_index offset 2m)
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} is more than two minutes behind the other nodes.'
          description: 'Look at the processor, the disk and the network of its machine. Its clients see old messages until it has caught up.'

      - alert: ConclaveWrongClock
        expr: abs(conclave_clock_error_seconds) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The clock of {{ $labels.instance }} is wrong by {{ $value | humanizeDuration }}.'
          description: 'Set it right, and see that a time service such as chrony runs on that machine.'

      - alert: ConclaveCertificateEndsSoon
        expr: conclave_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: 'The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}.'
          description: 'Renew it, and write it to the files that "tls" in the configuration names. The node reads them again by itself.'

      - alert: ConclaveAlarms
        expr: conclave_alarms > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} alarms.'
          description: 'Run "conclave doctor": it prints each alarm, and what to do.'

      - alert: ConclaveSlowSyncs
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(conclave_disk_sync_duration_seconds_bucket[10m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} is slow: one write in a hundred takes longer than {{ $value | humanizeDuration }}.'
          description: 'Messages wait for these writes. Look what else uses that disk, or use a faster one.'
