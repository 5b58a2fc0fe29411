# Prometheus alert rules. Each links to its runbook.
# A fault that has a condition needs no rule of its own: the first two rules report it.
groups:
  - name: coffer
    rules:
      - alert: CofferConditionCritical
        # CofferKeyServiceAway and CofferSealed report the excluded codes. CofferWithoutActiveNode reports no-leader,
        # unless a node is cut off from an active one.
        expr: >-
          max by (job, namespace, cluster, code) (
          vault_core_conditions{severity="critical", status="active", code!~"kms-unavailable|no-leader|node-sealed|node-uninitialized"}
          or vault_core_conditions{status="active", code="no-leader"} and on (job) vault_core_active == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Condition {{ $labels.code }} in the cluster {{ $labels.job }}. Run `coffer operator check`'
          runbook: docs/reference/conditions.md#{{ $labels.code }}

      - alert: CofferConditionWarning
        # CofferClockJumped and CofferSealed report the excluded codes. A node that is down, sealed or cut off has a
        # critical alert, which node-unhealthy would repeat. One fault can make many conditions unknown, so they share
        # one alert.
        expr: >-
          max by (job, namespace, cluster, code) (
          vault_core_conditions{severity="warning", status="active", code!~"clock-hold|node-removed|node-unhealthy"}
          or vault_core_conditions{status="active", code="node-unhealthy"} unless on (job, namespace, cluster)
          (up{job="vault"} == 0 or vault_core_conditions{status="active", code=~"no-leader|node-sealed"}))
          or label_replace(
          max by (job, namespace, cluster) (vault_core_conditions{status="unknown"}), "code", "unknown", "", "")
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Condition {{ $labels.code }} in the cluster {{ $labels.job }}. Run `coffer operator check`'
          runbook: docs/reference/conditions.md#{{ $labels.code }}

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
        # This also fires if only one of several seals fails, which is no condition.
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
        # This warns before the condition disk-nearly-full, which begins when writes are rejected.
        expr: vault_raft_storage_disk_free_bytes < 1e9
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free
          runbook: docs/operations/runbooks.md#the-disk-is-nearly-full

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
