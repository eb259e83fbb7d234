# Prometheus alerting rules for Kith. Add this file to rule_files. A test checks that every metric used here exists.
groups:
  - name: kith
    rules:
      - alert: KithSilent
        expr: absent(kith_gateway_sessions) or (kith_gateway_sessions offset 1h unless kith_gateway_sessions)
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "A server stopped reporting metrics, so its other alerts cannot fire. Check that it is running."}

      - alert: KithDiskHangs
        expr: kith_storage_commit_running_seconds > 2
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The disk is not responding, so no writes are being acknowledged."}

      - alert: KithDiskFull
        expr: kith_storage_low_space == 1
        labels: {severity: critical}
        annotations: {summary: "The disk is nearly full and writes are being rejected. Free up space."}

      - alert: KithStoreDamaged
        expr: kith_storage_damaged_files > 0
        labels: {severity: critical}
        annotations: {summary: "Parts of the store cannot be read. Stop the server and run kith verify."}

      - alert: KithKeyHolderDown
        expr: kith_encryption_holder_up == 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "The key holder {{ $labels.holder }} is unavailable. Run kith encryption status."}

      - alert: KithTooFewKeyHolders
        expr: kith_encryption_spare_holders < 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} would stay locked after a restart. Keep it running, and run kith encryption status."}

      - alert: KithKeyRotationStuck
        expr: kith_encryption_data_keys > 1
        for: 1d
        labels: {severity: warning}
        annotations: {summary: "A key rotation has not finished after a day. Run kith encryption status."}

      - alert: KithBackupOverdue
        expr: kith_backup_overdue_seconds > 2 * 3600
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The last successful backup is too old. Check the destination and the log."}

      - alert: KithBackupLagging
        expr: kith_backup_lag_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Continuous backup is more than a minute behind. Check the destination and the log."}

      - alert: KithBackupMissing
        expr: kith_backup_last_success_timestamp_seconds == 0
        for: 6h
        labels: {severity: warning}
        annotations: {summary: "The server has no backup, or cannot list its backups. Check the destination and the log."}

      - alert: KithDiskFilling
        expr: predict_linear(kith_storage_free_bytes[6h], 3 * 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "At the current rate, the disk will be full within 3 days."}

      - alert: KithDailyBudgetLow
        expr: kith_budget_used_bytes / (kith_budget_limit_bytes > 0) > 0.6
        labels: {severity: warning}
        annotations: {summary: "A tenant has used more than 60% of a daily storage budget. Review usage in the console, or raise the budget."}

      - alert: KithMessagesSlow
        expr: >-
          histogram_quantile(0.99, rate(kith_gateway_rpc_seconds_bucket{method="Messages.Send"}[5m])) > 0.05
          or histogram_quantile(0.99, rate(kith_http_request_seconds_bucket{method="Messages.Send"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The p99 send latency exceeds 50 ms. Run kith top for a diagnosis."}

      - alert: KithOverloaded
        expr: rate(kith_host_overloaded_total[5m]) > 0 or rate(kith_gateway_overloaded_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The server is overloaded and has been rejecting calls for 10 minutes."}

      - alert: KithClockNotUsed
        expr: kith_host_clock_held == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The system clock jumped and is being ignored. Run kith clock."}

      - alert: KithDeadLetters
        expr: increase(kith_host_dead_letters_total[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "A command or webhook event could not be delivered. Run kith deadletters list."}

      - alert: KithRetentionLate
        expr: kith_retention_late_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Deletion of expired data is more than 1 hour behind. This is temporary after a policy change; otherwise, check the log."}

      - alert: KithPurgeLate
        expr: kith_storage_purge_late_seconds > 6 * 3600
        labels: {severity: warning}
        annotations: {summary: "The purge of deleted data is more than 6 hours overdue. Check the log for errors or frequent restarts."}

      - alert: KithWebhookFails
        expr: >-
          sum without (outcome) (rate(kith_webhook_attempts_total{outcome!~"delivered|vanished|unconfigured"}[15m]))
          / sum without (outcome) (rate(kith_webhook_attempts_total[15m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Most webhook deliveries for {{ $labels.tenant }} are failing. See the responses in the console."}

      - alert: KithPushFails
        expr: >-
          sum without (outcome) (rate(kith_push_attempts_total{outcome!~"accepted|gone"}[15m]))
          / sum without (outcome) (rate(kith_push_attempts_total[15m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Most push notifications from {{ $labels.tenant }} to {{ $labels.provider }} are failing. See kith_push_attempts_total by outcome."}

      - alert: KithCodesWithheld
        expr: increase(kith_sign_in_codes_total{outcome="withheld"}[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "A budget for {{ $labels.channel }} codes in {{ $labels.tenant }} is exhausted, so sign-ups fail. See SMS pumping in the accounts guide."}

      - alert: KithSevereCaseOpen
        expr: kith_cases_open{subset="severe"} > 0
        labels: {severity: warning}
        annotations: {summary: "A child safety or illegal content report in {{ $labels.tenant }} needs review."}

      - alert: KithCaseDeadline
        expr: kith_cases_open{subset=~"due_soon|overdue"} > 0
        labels: {severity: warning}
        annotations: {summary: "A case in the {{ $labels.queue }} queue of {{ $labels.tenant }} is almost due or overdue."}

      - alert: KithFileStoreDown
        expr: increase(kith_files_problems_total{problem="store_down"}[5m]) > 0
        for: 6m
        labels: {severity: critical}
        annotations: {summary: "Files cannot be stored or read. Check the log for disk or S3 errors."}

      - alert: KithFileDiskFull
        expr: increase(kith_files_problems_total{problem="disk_full"}[15m]) > 0
        labels: {severity: critical}
        annotations: {summary: "Uploads are being rejected because the disk that holds files.dir is nearly full. Free up space."}

      - alert: KithFileLost
        expr: increase(kith_files_problems_total{problem="object_lost"}[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "An uploaded file is missing from storage. Run kith files check."}

      - alert: KithScannerSilent
        expr: increase(kith_files_problems_total{problem="scanner_down"}[15m]) > 0
        for: 20m
        labels: {severity: warning}
        annotations: {summary: "A file scanner is not responding, so new files are available only to their owners."}

      - alert: KithSearchBehind
        expr: kith_index_lag_seconds > 600 or kith_index_built_ratio < 1
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The search index is behind, so search results are incomplete. Run kith search."}

      - alert: KithPanics
        expr: increase(kith_host_panics_total[1h]) + increase(kith_gateway_panics_total[1h]) + increase(kith_http_panics_total[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "The server recovered from a panic. See the log for details."}

      - alert: KithCertificateEnds
        expr: (kith_tls_certificate_expiry_timestamp_seconds > 0) - time() < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "A TLS certificate expires within 7 days."}

  # Only cluster nodes export these metrics. Each node reports on every node: "instance" is the reporter and "node" is the subject.
  # Use a separate Prometheus job for each cluster.
  - name: kith-cluster
    rules:
      - alert: KithNoLeader
        expr: kith_cluster_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has no leader and cannot serve requests. Run kith cluster status on that node."}

      - alert: KithNodeAway
        expr: max by (job, node) (kith_cluster_unreachable_seconds) > 300
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} has been unreachable for 5 minutes. Restart or replace it."}

      - alert: KithNoSpareNode
        expr: max by (job) (kith_cluster_failure_tolerance) < 1
        for: 30m
        labels: {severity: critical}
        annotations: {summary: "The cluster cannot tolerate another node failure. Run kith cluster status."}

      - alert: KithSetUnavailable
        expr: max by (job, set) (kith_cluster_set_has_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Replica set {{ $labels.set }} has no leader, so its users and chats are unavailable. Run kith cluster status."}

      - alert: KithSplitUnfinished
        expr: max by (job) (kith_cluster_split_unfinished) == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A split is waiting for nodes. Run kith cluster status, and start the nodes that are down."}

      - alert: KithSplitAdvised
        expr: max by (job, set) (kith_cluster_set_split_advised) == 1
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "Replica set {{ $labels.set }} is nearing its capacity. Run kith cluster status, and consider a split."}

      - alert: KithNodeBehind
        expr: min by (job, node) (kith_cluster_lag_entries) > 10000 and max by (job, node) (kith_cluster_unreachable_seconds) == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.node }} is running but lags behind the leader. Check its disk and network."}

      - alert: KithLeaderKeepsChanging
        expr: max by (job) (increase(kith_cluster_leaders_total[15m])) > 8
        labels: {severity: warning}
        annotations: {summary: "The leader is changing frequently. Check for slow disks, CPU starvation or packet loss."}

      - alert: KithClocksDiffer
        expr: max by (job) (abs(kith_cluster_clock_ahead_seconds) and kith_cluster_unreachable_seconds == 0) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Node clocks differ by more than 500 ms. Enable NTP on all machines."}

      - alert: KithStoresDiffer
        expr: max by (job) (kith_cluster_store_differs) == 1
        labels: {severity: critical}
        annotations: {summary: "The nodes' stores have diverged. Run kith cluster check."}

      - alert: KithSettingsDiffer
        expr: max by (job) (kith_cluster_settings_differ) == 1
        for: 30m
        labels: {severity: warning}
        annotations: {summary: "Nodes have different tenants, policies, keys or assistants. Run kith cluster status to find the mismatched node."}

  # The server evaluates the thresholds, which are policy keys. See docs/monitor.md.
  - name: kith-security
    rules:
      - alert: KithCredentialStuffing
        expr: time() - max by (job, tenant) (kith_security_alert_timestamp_seconds{alert="credential_stuffing"}) < 3600
        labels: {severity: warning}
        annotations: {summary: "Many sign-ins in {{ $labels.tenant }} failed with a wrong password. Check the security events for successful sign-ins from the same networks."}

      - alert: KithTokenReuse
        expr: time() - max by (job, tenant) (kith_security_alert_timestamp_seconds{alert="token_reuse"}) < 3600
        labels: {severity: warning}
        annotations: {summary: "A refresh token in {{ $labels.tenant }} was reused, so it may have been stolen. Check the security events for the affected users."}

      - alert: KithMassExport
        expr: time() - max by (job, tenant) (kith_security_alert_timestamp_seconds{alert="mass_export"}) < 3600
        labels: {severity: warning}
        annotations: {summary: "Unusually many data exports were downloaded in {{ $labels.tenant }}. Check the security events."}

      - alert: KithMassStaffRead
        expr: time() - max by (job, tenant) (kith_security_alert_timestamp_seconds{alert="mass_staff_read"}) < 3600
        labels: {severity: warning}
        annotations: {summary: "One person or server key read unusually many cases or user records in {{ $labels.tenant }}. Check the audit log."}

      - alert: KithKeyNewNetwork
        expr: time() - max by (job, tenant) (kith_security_alert_timestamp_seconds{alert="key_new_network"}) < 3600
        labels: {severity: critical}
        annotations: {summary: "A server key of {{ $labels.tenant }} was used from a new network. If the backend has not moved, revoke the key."}
