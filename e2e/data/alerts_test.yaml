# What docs/alerts.yaml must do.  e2e/metrics.bats gives this file to promtool.
rule_files: [../../docs/alerts.yaml]
evaluation_interval: 10m
tests:
- name: a save every night is no alarm
  interval: 10m
  input_series:
  # times of the last save: at 0 h, and again at 24 h
  - {series: 'etcd_backup_last_success_timestamp_seconds{cluster="prod"}', values: '0x143 86400x150'}
  - {series: 'etcd_backup_last_failure_timestamp_seconds{cluster="prod"}', values: '0x300'}
  alert_rule_test:
  - {eval_time: 25h, alertname: EtcdBackupTooOld}
  - {eval_time: 25h, alertname: EtcdBackupFailed}
  - {eval_time: 25h, alertname: EtcdBackupMissing}
- name: the CronJob is suspended, and the Pushgateway tells the same old time
  interval: 10m
  input_series:
  - {series: 'etcd_backup_last_success_timestamp_seconds{cluster="prod"}', values: '0x300'}
  alert_rule_test:
  - {eval_time: 26h, alertname: EtcdBackupTooOld}
  - eval_time: 27h
    alertname: EtcdBackupTooOld
    exp_alerts:
    - exp_labels: {severity: critical, cluster: prod}
      exp_annotations:
        summary: "prod: the newest snapshot of etcd is 1d 3h 0m 0s old"
        description: "Is its CronJob or timer suspended?  kubectl etcd-backup status"
- name: no cluster ever told anything
  interval: 10m
  alert_rule_test:
  - eval_time: 1h
    alertname: EtcdBackupMissing
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: No cluster reports any snapshot of etcd
        description: No save has ever succeeded, or the Pushgateway (or the file of node_exporter) is gone.
- name: one of two clusters falls silent
  interval: 10m
  input_series:
  - {series: 'etcd_backup_last_success_timestamp_seconds{cluster="a"}', values: '0x100'}
  - {series: 'etcd_backup_last_success_timestamp_seconds{cluster="b"}', values: '0x5 _x95'}
  alert_rule_test:
  - eval_time: 2h
    alertname: EtcdBackupMissing
    exp_alerts:
    - exp_labels: {severity: critical, cluster: b}
      exp_annotations:
        summary: b no longer reports its snapshots of etcd
- name: a save fails, the next one does not
  interval: 10m
  input_series:
  - {series: 'etcd_backup_last_success_timestamp_seconds{cluster="prod"}', values: '600x6 7200x20'}
  - {series: 'etcd_backup_last_failure_timestamp_seconds{cluster="prod"}', values: '_ 3600x20'}
  alert_rule_test:
  - eval_time: 1h
    alertname: EtcdBackupFailed
    exp_alerts:
    - exp_labels: {severity: warning, cluster: prod}
      exp_annotations:
        summary: "prod: the last save of etcd failed"
        description: "Why: kubectl etcd-backup status, or the log of the job."
  - {eval_time: 2h, alertname: EtcdBackupFailed}
- name: the store lacks the keys, until they are saved
  interval: 10m
  input_series:
  - {series: 'etcd_backup_control_plane_files_saved{cluster="prod"}', values: '0x6 1x20'}
  alert_rule_test:
  - eval_time: 1h
    alertname: EtcdBackupCannotRebuild
    exp_alerts:
    - exp_labels: {severity: warning, cluster: prod}
      exp_annotations:
        summary: "prod: the store lacks keys that a rebuild of the cluster needs"
        description: "Which: kubectl etcd-backup status --from STORE.  The alert ends with the first save after they are stored."
  - {eval_time: 2h, alertname: EtcdBackupCannotRebuild}
- name: a drill fails, and none has gone well
  interval: 10m
  input_series:
  - {series: 'etcd_backup_last_drill_failure_timestamp_seconds{cluster="prod"}', values: '0x20'}
  alert_rule_test:
  - eval_time: 1h
    alertname: EtcdBackupDrillFailed
    exp_alerts:
    - exp_labels: {severity: critical, cluster: prod}
      exp_annotations:
        summary: "prod: the newest snapshot of etcd could not be restored for a trial"
        description: "Why: kubectl etcd-backup status, or the log of the job."
- name: the WAL is shipped, then stands still, and goes on after a gap
  interval: 10m
  input_series:
  - {series: 'etcd_backup_wal_timestamp_seconds{cluster="prod"}', values: '0+600x3 1800x7 7200+600x12'}
  - {series: 'etcd_backup_wal_gap_timestamp_seconds{cluster="prod"}', values: '_x12 7200x12'}
  alert_rule_test:
  - {eval_time: 40m, alertname: EtcdBackupWALLags}
  - eval_time: 1h
    alertname: EtcdBackupWALLags
    exp_alerts:
    - exp_labels: {severity: warning, cluster: prod}
      exp_annotations:
        summary: "prod: etcd's WAL in the store is 30m 0s old"
        description: "Why: the output of kubectl etcd-backup archive."
  - {eval_time: 2h, alertname: EtcdBackupWALLags}
  - eval_time: 2h
    alertname: EtcdBackupWALGap
    exp_alerts:
    - exp_labels: {severity: warning, cluster: prod}
      exp_annotations:
        summary: "prod: etcd's WAL in the store has a gap"
        description: "What can be restored: kubectl etcd-backup list"
  - {eval_time: 3h30m, alertname: EtcdBackupWALGap}
- name: the archive's metrics vanish, or never come; one archive is disabled; one is unhealthy
  interval: 5m
  input_series:
  - {series: 'etcd_backup_wal_timestamp_seconds{cluster="gone"}', values: '0 600 stale'}
  - {series: 'etcd_backup_wal_expected{cluster="never"}', values: '1x40'}
  - {series: 'etcd_backup_wal_expected{cluster="disabled"}', values: '0x40'}
  - {series: 'etcd_backup_wal_timestamp_seconds{cluster="disabled"}', values: '0x40'}
  - {series: 'etcd_backup_wal_healthy{cluster="disabled"}', values: '0x40'}
  - {series: 'etcd_backup_wal_healthy{cluster="prod"}', values: '0x40'}
  alert_rule_test:
  - eval_time: 2h
    alertname: EtcdBackupWALMissing
    exp_alerts:
    - exp_labels: {severity: warning, cluster: gone}
      exp_annotations:
        summary: "gone no longer reports that etcd's WAL is shipped"
        description: "Does archive run?  kubectl etcd-backup status"
    - exp_labels: {severity: warning, cluster: never}
      exp_annotations:
        summary: "never no longer reports that etcd's WAL is shipped"
        description: "Does archive run?  kubectl etcd-backup status"
  - {eval_time: 2h, alertname: EtcdBackupWALLags}
  - eval_time: 2h
    alertname: EtcdBackupWALUnhealthy
    exp_alerts:
    - exp_labels: {severity: warning, cluster: prod}
      exp_annotations:
        summary: "prod: etcd's WAL is not being shipped, or its check has failed"
        description: "Why: the output of kubectl etcd-backup archive."
