# Prometheus alert rules. Each links to its runbook.
groups:
  - name: coffer
    rules:
      - alert: CofferDown
        expr: up{job="vault"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is not responding'
          runbook: docs/operations/runbooks.md#a-node-is-down

      - alert: CofferSealed
        expr: vault_core_unsealed == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is sealed'
          runbook: docs/operations/runbooks.md#a-node-is-sealed

      - alert: CofferKeyServiceAway
        expr: vault_seal_unreachable_time > 120000
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot use its seal {{ $labels.seal_wrapper_name }}. Do not restart any node'
          runbook: docs/operations/auto-unseal.md#the-provider-is-unavailable

      - alert: CofferClockJumped
        # The grace period after an ordinary outage is five minutes long.
        expr: vault_core_clock_hold_remaining_seconds > 300
        labels: { severity: critical }
        annotations:
          summary: The clock of {{ $labels.instance }} jumped ahead. Check it before cleanup resumes
          runbook: docs/operations/runbooks.md#the-clock-jumped

      - alert: CofferWithoutRecoveryKeys
        expr: max by (job) (vault_seal_recovery_keys_missing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster {{ $labels.job }} has no recovery keys
          runbook: docs/operations/self-initialization.md

      - alert: CofferWithoutActiveNode
        expr: sum by (job) (vault_core_active) < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster {{ $labels.job }} has no active node, so writes fail
          runbook: docs/operations/runbooks.md#lost-quorum

      - alert: CofferCannotLoseANode
        # The active node counts the peers, because a node that is down has no series.
        expr: vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster loses quorum if one more node fails
          runbook: docs/operations/runbooks.md#a-node-is-down

      - alert: CofferMemberUnhealthy
        expr: vault_autopilot_node_healthy == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The Raft peer {{ $labels.node_id }} is not healthy
          runbook: docs/operations/runbooks.md#a-node-is-down

      - alert: CofferLeadershipLost
        expr: increase(vault_core_leadership_lost_count[1h]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} lost leadership {{ $value | humanize }} times within an hour'
          runbook: docs/operations/runbooks.md#frequent-leader-elections

      - alert: CofferEventLoopStalls
        expr: increase(vault_runtime_event_loop_stalls[15m]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} stalls repeatedly. Its log names the requests in progress'
          runbook: docs/operations/runbooks.md#frequent-leader-elections

      - alert: CofferClockWrong
        expr: abs(vault_raft_storage_clock_skew_ms) > 5000 or abs(vault_storage_clock_skew_ms) > 5000
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The clock of {{ $labels.instance }} is out of sync, so it cannot be the leader
          runbook: docs/operations/runbooks.md#health-check-returns-474

      - alert: CofferSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(vault_core_handle_request_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The 99th percentile of request latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}
          runbook: docs/operations/runbooks.md#frequent-leader-elections

      - alert: CofferFails
        expr: >-
          sum by (instance) (rate(vault_core_response_status_code{type="5xx"}[5m]))
          / sum by (instance) (rate(vault_core_response_status_code[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the responses of {{ $labels.instance }} are server errors'
          runbook: docs/operations/runbooks.md#triage

      - alert: CofferAuditDeviceFails
        expr: vault_audit_devices_failing > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} audit devices of {{ $labels.instance }} are failing. If all fail, requests are rejected'
          runbook: docs/operations/runbooks.md#audit-devices-are-failing

      - alert: CofferAuditEntriesMissed
        # A hung receiver still accepts connections, so its device fails only briefly, but loses entries.
        expr: increase(vault_audit_entries_missed[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: An audit device of {{ $labels.instance }} missed entries. The server log names it
          runbook: docs/operations/audit.md

      - alert: CofferRequestsNotAudited
        expr: increase(vault_audit_fallback_miss[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} serves requests that match no audit filter. Enable a fallback device'
          runbook: docs/operations/audit.md#filtering

      - alert: CofferAuditDiskNearlyFull
        expr: vault_audit_disk_free_bytes < 1e9
        labels: { severity: warning }
        annotations:
          summary: An audit device of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free
          runbook: docs/operations/runbooks.md#audit-devices-are-failing

      - alert: CofferDiskFails
        expr: vault_raft_storage_disk_ok == 0
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} is failing or full
          runbook: docs/operations/runbooks.md#health-check-returns-474

      - alert: CofferDataCorrupt
        expr: vault_raft_storage_disk_damaged == 1
        labels: { severity: critical }
        annotations:
          summary: Data on the disk of {{ $labels.instance }} is corrupt
          runbook: docs/operations/runbooks.md#the-data-on-disk-is-corrupt

      - alert: CofferDataDiffers
        expr: vault_autopilot_node_digest_differs == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The data of {{ $labels.node_id }} differs from that of the other nodes
          runbook: docs/operations/runbooks.md#the-data-on-disk-is-corrupt

      - alert: CofferDataNotCompared
        expr: vault_autopilot_node_digest_unknown == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The data of {{ $labels.node_id }} has not been compared for an hour
          runbook: docs/operations/storage.md#integrity

      - alert: CofferScrubOverdue
        expr: vault_raft_storage_scrub_age_seconds > 3 * 3600
        labels: { severity: warning }
        annotations:
          summary: The data of {{ $labels.instance }} has not verified for three hours
          runbook: docs/operations/storage.md#integrity

      - alert: CofferDatabaseFileLost
        expr: increase(vault_raft_storage_disk_lost_files[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: Something deletes or changes the database files of {{ $labels.instance }}
          runbook: docs/operations/storage.md#integrity

      - alert: CofferDiskNearlyFull
        expr: vault_raft_storage_disk_free_bytes < 1e9
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free
          runbook: docs/operations/runbooks.md#the-disk-is-nearly-full

      - alert: CofferDiskRejectsGrowth
        expr: vault_raft_storage_disk_nearly_full == 1 or increase(vault_raft_storage_disk_rejected_writes[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: A nearly full disk keeps {{ $labels.instance }} from storing more data
          runbook: docs/operations/runbooks.md#the-disk-is-nearly-full

      - alert: CofferDatabaseRefusesWrites
        expr: vault_storage_writes_refused > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The database of {{ $labels.instance }} rejects all writes
          runbook: docs/operations/runbooks.md#the-storage-database-is-unavailable

      - alert: CofferSnapshotFails
        expr: vault_autosnapshots_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last snapshot of {{ $value }} schedules failed
          runbook: docs/operations/backups.md#automated-snapshots

      - alert: CofferRecordsDoNotDecrypt
        expr: vault_barrier_undecryptable_records > 0
        labels: { severity: critical }
        annotations:
          summary: Stored records of {{ $labels.instance }} do not decrypt
          runbook: docs/operations/backups.md#records-that-do-not-decrypt

      - alert: CofferSnapshotsRest
        expr: vault_autosnapshots_resting > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} snapshot schedules are paused after a restore'
          runbook: docs/operations/runbooks.md#restore-a-lost-cluster

      - alert: CofferWebhookFails
        expr: vault_events_webhooks_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} webhooks are failing. The log of {{ $labels.instance }} names them'
          runbook: docs/concepts/events.md#webhooks

      - alert: CofferSyncFails
        expr: vault_secrets_sync_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} sync associations are failing'
          runbook: docs/operations/sync.md#status-and-errors

      - alert: CofferSyncPaused
        expr: vault_secrets_sync_paused > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Secrets sync is paused or disabled, so copies are not updated'
          runbook: docs/operations/sync.md#after-a-restore-or-a-promotion

      - alert: CofferCertificateExpires
        expr: vault_core_certificate_expiration_time_epoch - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.listener }} expires in {{ $value | humanizeDuration }}
          runbook: docs/operations/runbooks.md#a-certificate-has-expired

      - alert: CofferScimTokenExpires
        expr: vault_identity_scim_token_expiration_time_epoch - time() < 7 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Deprovisioning will soon stop: renew the token of the SCIM client {{ $labels.client }}'
          runbook: docs/concepts/scim.md

      - alert: CofferKeyNeedsRotation
        # The last day's rate times the key version's age estimates its encryptions. The limit is 2^32.
        expr: >-
          sum by (job, namespace, cluster, path, mount_accessor) (rate(vault_encryption_key_encryptions[1d]))
          * (time() - max by (job, namespace, cluster, path, mount_accessor) (vault_encryption_key_creation_time_epoch))
          > 2 ^ 31
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Rotate {{ $labels.path }}: an estimated {{ $value | humanize }} encryptions are over half of its limit'
          runbook: docs/secrets/transit.md#nonces-and-convergent-encryption

      - alert: CofferSecretExpires
        expr: vault_secret_kv_expiry{state=~"expiring|expired"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.mount_point }} has {{ $labels.state }} secrets: {{ $value }}'
          runbook: docs/secrets/kv.md#expiry-dates

      - alert: CofferLeaseCannotBeRevoked
        expr: vault_expire_num_irrevocable_leases > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} leases could not be revoked and may still be valid. See `sys/leases?type=irrevocable`'
          runbook: docs/operations/runbooks.md#an-external-service-is-unavailable

      - alert: CofferRotationFails
        expr: vault_mounts_tasks_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} rotations or other mount tasks are failing. The log of {{ $labels.instance }} names them'
          runbook: docs/operations/runbooks.md#an-external-service-is-unavailable

      - alert: CofferReplicationDisconnected
        expr: vault_replication_dr_connected == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no connection to the cluster {{ $labels.peer }}'
          runbook: docs/operations/replication.md#a-secondary-lags-or-is-disconnected

      - alert: CofferReplicationLag
        expr: vault_replication_dr_lag_seconds > 30
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Replication between {{ $labels.instance }} and the cluster {{ $labels.peer }} lags by more than 30 seconds
          runbook: docs/operations/replication.md#a-secondary-lags-or-is-disconnected

      - alert: CofferReplicationSpoolFull
        expr: vault_replication_dr_spool_bytes > 0.8 * vault_replication_dr_spool_limit_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The spool of {{ $labels.instance }} is nearly full, so a secondary will need a snapshot
          runbook: docs/operations/replication.md#a-secondary-lags-or-is-disconnected

      - alert: CofferReplicationUnconfirmedWrites
        # The series begins with the first such write, which increase() does not count.
        expr: >-
          increase(vault_replication_dr_unconfirmed_writes[10m]) > 0
          or (vault_replication_dr_unconfirmed_writes unless vault_replication_dr_unconfirmed_writes offset 10m)
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} acknowledged keys or revocations that no secondary has confirmed'
          runbook: docs/operations/replication.md#writes-that-wait-for-the-secondary

      - alert: CofferSecondaryNotReady
        expr: vault_replication_dr_ready_to_promote == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The secondary {{ $labels.instance }} is not ready to be promoted
          runbook: docs/operations/replication.md#a-secondary-is-not-ready

      - alert: CofferReplicationDiverged
        expr: vault_replication_dr_diverged == 1 or vault_replication_dr_corrupted == 1
        labels: { severity: critical }
        annotations:
          summary: The data of {{ $labels.instance }} differs from that of the primary
          runbook: docs/operations/replication.md#a-secondary-has-diverged

      - alert: CofferReplicationConflict
        expr: vault_replication_dr_conflict == 1
        labels: { severity: critical }
        annotations:
          summary: The cluster of {{ $labels.instance }} is in conflict with another primary
          runbook: docs/operations/replication.md#two-primaries-are-in-conflict

      - alert: CofferPrimaryUnconfirmed
        expr: vault_replication_dr_awaits_confirmation == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The primary of {{ $labels.instance }} serves no clients until its secondaries respond
          runbook: docs/operations/replication.md#a-primary-is-unconfirmed

      - alert: CofferSecondaryNotServing
        expr: vault_replication_performance_serving == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The performance secondary of {{ $labels.instance }} does not serve its copy
          runbook: docs/operations/performance-replication.md#a-secondary-does-not-serve

      - alert: CofferReplicationPaused
        expr: vault_replication_dr_paused == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Lease expiry and rotations are paused on {{ $labels.instance }}
          runbook: docs/operations/replication.md#a-cluster-is-paused

      # Maps condition codes to the alerts above that report the same fault. It has a series only while such an alert is
      # pending or firing, so a case that the alert misses falls to the two below. An alert covers its own node, or
      # without `instance` all nodes. The rules from here on must stay last, because a group is evaluated in order.
      - record: coffer:condition_alerts
        expr: |-
          label_replace(ALERTS{alertname=~"CofferAuditDeviceFails"}, "code", "audit-device-failing", "", "")
          or label_replace(ALERTS{alertname=~"CofferClockJumped"}, "code", "clock-hold", "", "")
          or label_replace(ALERTS{alertname=~"CofferClockWrong"}, "code", "clock-skew", "", "")
          or label_replace(ALERTS{alertname=~"CofferDataDiffers|CofferDataNotCompared"}, "code", "digest-mismatch", "", "")
          or label_replace(ALERTS{alertname=~"CofferDiskRejectsGrowth|CofferDiskNearlyFull"}, "code", "disk-nearly-full", "", "")
          or label_replace(ALERTS{alertname=~"CofferReplicationPaused"}, "code", "dr-drill", "", "")
          or label_replace(ALERTS{alertname=~"CofferKeyServiceAway"}, "code", "kms-unavailable", "", "")
          or label_replace(ALERTS{alertname=~"CofferCertificateExpires"}, "code", "listener-certificate-expiry", "", "")
          or label_replace(max without (instance) (ALERTS{alertname=~"CofferWithoutActiveNode|CofferMemberUnhealthy"}), "code", "no-leader", "", "")
          or label_replace(ALERTS{alertname=~"CofferSealed"}, "code", "node-removed", "", "")
          or label_replace(ALERTS{alertname=~"CofferSealed"}, "code", "node-sealed", "", "")
          or label_replace(ALERTS{alertname=~"CofferMemberUnhealthy"}, "code", "node-unhealthy", "", "")
          or label_replace(ALERTS{alertname=~"CofferSealed"}, "code", "node-uninitialized", "", "")
          or label_replace(ALERTS{alertname=~"CofferDown|CofferSealed|CofferMemberUnhealthy"}, "code", "node-unreachable", "", "")
          or label_replace(ALERTS{alertname=~"CofferPrimaryUnconfirmed|CofferReplicationPaused"}, "code", "primary-unconfirmed", "", "")
          or label_replace(ALERTS{alertname=~"CofferRecordsDoNotDecrypt"}, "code", "records-undecryptable", "", "")
          or label_replace(ALERTS{alertname=~"CofferReplicationConflict"}, "code", "replication-conflict", "", "")
          or label_replace(ALERTS{alertname=~"CofferReplicationDiverged"}, "code", "replication-diverged", "", "")
          or label_replace(ALERTS{alertname=~"CofferReplicationDisconnected|CofferReplicationLag"}, "code", "replication-lagging", "", "")
          or label_replace(ALERTS{alertname=~"CofferReplicationPaused"}, "code", "restore-hold", "", "")
          or label_replace(ALERTS{alertname=~"CofferLeaseCannotBeRevoked"}, "code", "revocation-failing", "", "")
          or label_replace(ALERTS{alertname=~"CofferRotationFails"}, "code", "rotation-postponed", "", "")
          or label_replace(ALERTS{alertname=~"CofferSecondaryNotReady"}, "code", "secondary-not-ready", "", "")
          or label_replace(max without (instance) (ALERTS{alertname=~"CofferSecondaryNotServing"}), "code", "secondary-not-serving", "", "")
          or label_replace(ALERTS{alertname=~"CofferSnapshotFails"}, "code", "snapshot-failing", "", "")
          or label_replace(ALERTS{alertname=~"CofferSnapshotsRest"}, "code", "snapshot-paused", "", "")
          or label_replace(ALERTS{alertname=~"CofferDataCorrupt"}, "code", "storage-damaged", "", "")
          or label_replace(ALERTS{alertname=~"CofferDiskFails|CofferDatabaseRefusesWrites"}, "code", "storage-failing", "", "")
          or label_replace(ALERTS{alertname=~"CofferSyncFails"}, "code", "sync-failing", "", "")
          or label_replace(ALERTS{alertname=~"CofferSyncPaused"}, "code", "sync-paused", "", "")
          or label_replace(ALERTS{alertname=~"CofferRotationFails"}, "code", "task-failing", "", "")
          or label_replace(ALERTS{alertname=~"CofferWebhookFails"}, "code", "webhook-failing", "", "")

      - record: coffer:conditions_without_alert
        # CofferWithoutActiveNode keeps only the label `job`.
        expr: >-
          vault_core_conditions
          unless on (job, instance, code) coffer:condition_alerts
          unless on (job, namespace, cluster, code) coffer:condition_alerts{instance=""}
          unless on (job, code) coffer:condition_alerts{alertname="CofferWithoutActiveNode"}

      - alert: CofferConditionCritical
        expr: max by (job, namespace, cluster, code) (coffer:conditions_without_alert{severity="critical", status="active"})
        # CofferKeyServiceAway begins after two minutes, without being pending.
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: 'Condition {{ $labels.code }} in the cluster {{ $labels.job }}. Run `coffer operator check`'
          runbook: docs/reference/conditions.md#{{ $labels.code }}

      - alert: CofferConditionWarning
        # One fault can make many conditions unknown, so they share one alert.
        expr: >-
          max by (job, namespace, cluster, code) (coffer:conditions_without_alert{severity="warning", status="active"})
          or label_replace(
          max by (job, namespace, cluster) (coffer:conditions_without_alert{status="unknown"}), "code", "unknown", "", "")
        # The clock grace period after an ordinary outage ends by itself after five minutes.
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Condition {{ $labels.code }} in the cluster {{ $labels.job }}. Run `coffer operator check`'
          runbook: docs/reference/conditions.md#{{ $labels.code }}
