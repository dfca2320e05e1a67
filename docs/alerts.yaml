# Rules for Prometheus: who notices that no snapshot of etcd was taken.  The metrics come from save --push-metrics or --metrics-file.
groups:
- name: etcd-backup
  rules:
  - alert: EtcdBackupMissing
    expr: absent(etcd_backup_last_success_timestamp_seconds)
    for: 30m
    labels: {severity: critical}
    annotations:
      summary: No cluster reports any snapshot of etcd
      description: No save has ever succeeded, or the Pushgateway (or the file of node_exporter) is gone.
  # absent() sees only that all are gone
  - alert: EtcdBackupMissing
    expr: last_over_time(etcd_backup_last_success_timestamp_seconds[7d]) unless etcd_backup_last_success_timestamp_seconds
    for: 30m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.cluster }} no longer reports its snapshots of etcd"
  - alert: EtcdBackupTooOld
    expr: time() - etcd_backup_last_success_timestamp_seconds > 26 * 3600   # a night and two hours
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.cluster }}: the newest snapshot of etcd is {{ $value | humanizeDuration }} old"
      description: "Is its CronJob or timer suspended?  kubectl etcd-backup status"
  - alert: EtcdBackupFailed
    expr: >-
      etcd_backup_last_failure_timestamp_seconds > etcd_backup_last_success_timestamp_seconds
      or etcd_backup_last_failure_timestamp_seconds unless on (cluster) etcd_backup_last_success_timestamp_seconds
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }}: the last save of etcd failed"
      description: "Why: kubectl etcd-backup status, or the log of the job."
  - alert: EtcdBackupCannotRebuild   # leave it out if you keep the control plane's files elsewhere
    expr: etcd_backup_control_plane_files_saved == 0
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }}: the store lacks keys that a rebuild of the cluster needs"
      description: "Which: kubectl etcd-backup status --from STORE.  The alert ends with the first save after they are stored."
  - alert: EtcdBackupNotDrilled
    expr: time() - etcd_backup_last_drill_timestamp_seconds > 8 * 86400
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }}: no snapshot of etcd was restored for a trial in {{ $value | humanizeDuration }}"
  - alert: EtcdBackupDrillFailed
    expr: >-
      etcd_backup_last_drill_failure_timestamp_seconds > etcd_backup_last_drill_timestamp_seconds
      or etcd_backup_last_drill_failure_timestamp_seconds unless on (cluster) etcd_backup_last_drill_timestamp_seconds
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.cluster }}: the newest snapshot of etcd could not be restored for a trial"
      description: "Why: kubectl etcd-backup status, or the log of the job."
  # Each save reports etcd_backup_wal_expected from the store.  It is 0 after archive --disable.
  - alert: EtcdBackupWALMissing
    expr: >-
      max by (cluster) (etcd_backup_wal_expected == 1 or last_over_time(etcd_backup_wal_timestamp_seconds[7d]))
      unless on (cluster) etcd_backup_wal_timestamp_seconds unless on (cluster) etcd_backup_wal_expected == 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }} no longer reports that etcd's WAL is shipped"
      description: "Does archive run?  kubectl etcd-backup status"
  - alert: EtcdBackupWALUnhealthy
    expr: etcd_backup_wal_healthy == 0 unless on (cluster) etcd_backup_wal_expected == 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }}: etcd's WAL is not being shipped, or its check has failed"
      description: "Why: the output of kubectl etcd-backup archive."
  - alert: EtcdBackupWALLags   # an idle cluster ships every 5 minutes
    expr: time() - etcd_backup_wal_timestamp_seconds > 15 * 60 unless on (cluster) etcd_backup_wal_expected == 0
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }}: etcd's WAL in the store is {{ $value | humanizeDuration }} old"
      description: "Why: the output of kubectl etcd-backup archive."
  - alert: EtcdBackupWALGap
    expr: time() - etcd_backup_wal_gap_timestamp_seconds < 3600
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.cluster }}: etcd's WAL in the store has a gap"
      description: "What can be restored: kubectl etcd-backup list"
