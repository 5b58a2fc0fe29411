# Alarms for Prometheus. Each names the part of the docs that helps.
groups:
  - name: coffer
    rules:
      - alert: CofferDown
        expr: up{job="vault"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          runbook: docs/runbooks.md#a-node-is-lost

      - alert: CofferSealed
        expr: vault_core_unsealed == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is sealed'
          runbook: docs/runbooks.md#a-node-is-sealed

      - alert: CofferKeyServiceAway
        expr: vault_seal_unreachable_time > 120000
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot use its seal {{ $labels.seal_wrapper_name }}. Restart no node'
          runbook: docs/seals.md#a-key-service-is-away

      - alert: CofferWithoutRecoveryKeys
        expr: max by (job) (vault_seal_recovery_keys_missing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster {{ $labels.job }} has no recovery keys
          runbook: docs/initialize.md

      - alert: CofferWithoutActiveNode
        expr: sum by (job) (vault_core_active) < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node of {{ $labels.job }} is active, so nothing can be written
          runbook: docs/runbooks.md#the-quorum-is-lost

      - alert: CofferCannotLoseANode
        # Members are counted by the active node: one that is down has no series.
        expr: vault_autopilot_failure_tolerance == 0 and vault_raft_peers > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster stops if one more node is lost
          runbook: docs/runbooks.md#a-node-is-lost

      - alert: CofferMemberUnhealthy
        expr: vault_autopilot_node_healthy == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.node_id }} is not healthy
          runbook: docs/runbooks.md#a-node-is-lost

      - alert: CofferLeadershipLost
        expr: increase(vault_core_leadership_lost_count[1h]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has lost the lead {{ $value | humanize }} times within an hour'
          runbook: docs/runbooks.md#the-lead-changes-often

      - alert: CofferClockWrong
        expr: abs(vault_raft_storage_clock_skew_ms) > 5000 or abs(vault_storage_clock_skew_ms) > 5000
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The clock of {{ $labels.instance }} is wrong, so it cannot lead
          runbook: docs/runbooks.md#health-says-474

      - alert: CofferSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(vault_core_handle_request_seconds_bucket[5m]))) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: One request of a hundred takes {{ $value | humanizeDuration }} on {{ $labels.instance }}
          runbook: docs/runbooks.md#the-lead-changes-often

      - alert: CofferFails
        expr: >-
          sum by (instance) (rate(vault_core_response_status_code{type="5xx"}[5m]))
          / sum by (instance) (rate(vault_core_response_status_code[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the answers of {{ $labels.instance }} are failures'
          runbook: docs/runbooks.md#first-look

      - alert: CofferAuditDeviceFails
        expr: vault_audit_devices_failing > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} audit devices of {{ $labels.instance }} do not work. Without any, requests are refused'
          runbook: docs/runbooks.md#all-requests-get-500

      - alert: CofferAuditEntriesMissed
        # A receiver that hangs takes each new connection: its device fails for moments only, and loses entries.
        expr: increase(vault_audit_entries_missed[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: An audit device of {{ $labels.instance }} lacks entries. The log names it
          runbook: docs/operating.md#audit

      - alert: CofferAuditDiskNearlyFull
        expr: vault_audit_disk_free_bytes < 1e9
        labels: { severity: warning }
        annotations:
          summary: An audit device of {{ $labels.instance }} has room for {{ $value | humanize1024 }}B
          runbook: docs/runbooks.md#all-requests-get-500

      - alert: CofferDiskFails
        expr: vault_raft_storage_disk_ok == 0
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} does not work, or is full
          runbook: docs/runbooks.md#health-says-474

      - alert: CofferDiskNearlyFull
        expr: vault_raft_storage_disk_free_bytes < 1e9
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} has room for {{ $value | humanize1024 }}B
          runbook: docs/runbooks.md#the-disk-is-full

      - alert: CofferDatabaseRefusesWrites
        expr: vault_storage_writes_refused > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The database of {{ $labels.instance }} takes no writes
          runbook: docs/runbooks.md#the-database-is-away

      - alert: CofferSnapshotFails
        expr: vault_autosnapshots_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last snapshot of {{ $value }} schedules failed
          runbook: docs/backups.md#on-a-schedule

      - alert: CofferSnapshotsRest
        expr: vault_autosnapshots_resting > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} schedules take no snapshots since a restore'
          runbook: docs/runbooks.md#the-cluster-is-lost

      - alert: CofferWebhookFails
        expr: vault_events_webhooks_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} webhooks take no events. The log of {{ $labels.instance }} names them'
          runbook: docs/events.md#webhooks

      - alert: CofferCertificateExpires
        expr: vault_core_certificate_expiration_time_epoch - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.listener }} ends in {{ $value | humanizeDuration }}
          runbook: docs/runbooks.md#a-certificate-has-expired

      - alert: CofferScimTokenExpires
        expr: vault_identity_scim_token_expiration_time_epoch - time() < 7 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Who leaves is soon not barred any more: renew the token of the directory {{ $labels.client }}'
          runbook: docs/scim.md

      - alert: CofferLeaseCannotBeRevoked
        expr: vault_expire_num_irrevocable_leases > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} secrets could not be revoked and may still be good. See `sys/leases?type=irrevocable`'
          runbook: docs/runbooks.md#a-service-of-an-engine-is-away

      - alert: CofferRotationFails
        expr: vault_mounts_tasks_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} passwords or other tasks of mounts are overdue. The log of {{ $labels.instance }} names them'
          runbook: docs/runbooks.md#a-service-of-an-engine-is-away
