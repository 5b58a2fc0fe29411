# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: storage integrity
    interval: 1m
    input_series:
      - { series: 'vault_raft_storage_scrub_age_seconds{instance="a"}', values: 11000x90 }
      - { series: 'vault_raft_storage_scrub_age_seconds{instance="b"}', values: 3700x90 }
      - { series: 'vault_raft_storage_disk_lost_files{instance="a"}', values: 0x60 1x30 }
      - { series: 'vault_raft_storage_disk_lost_files{instance="b"}', values: 1x90 }
    alert_rule_test:
      - eval_time: 90m
        alertname: CofferScrubOverdue
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The data of a has not verified for three hours
              runbook: docs/operations/storage.md#integrity
      - eval_time: 90m
        alertname: CofferDatabaseFileLost
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: Something deletes or changes the database files of a
              runbook: docs/operations/storage.md#integrity

  - name: requests that match no audit filter
    interval: 1m
    input_series:
      - { series: 'vault_audit_fallback_miss{instance="a"}', values: 0x5 2x5 }
      - { series: 'vault_audit_fallback_miss{instance="b"}', values: 7x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferRequestsNotAudited
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a serves requests that match no audit filter. Enable a fallback device
              runbook: docs/operations/audit.md#filtering

  - name: encryptions under one key version
    interval: 1m
    input_series:
      # Each node alone stays below the threshold. Only one of them has seen the rotation of `rotated`.
      - { series: 'vault_encryption_key_encryptions{instance="a",path="old"}', values: 0+864000x60 }
      - { series: 'vault_encryption_key_encryptions{instance="b",path="old"}', values: 0+864000x60 }
      - { series: 'vault_encryption_key_creation_time_epoch{instance="a",path="old"}', values: -2996400x60 }
      - { series: 'vault_encryption_key_encryptions{instance="a",path="rotated"}', values: 0+1728000x60 }
      - { series: 'vault_encryption_key_creation_time_epoch{instance="a",path="rotated"}', values: 0x60 }
      - { series: 'vault_encryption_key_creation_time_epoch{instance="b",path="rotated"}', values: -2996400x60 }
    alert_rule_test:
      - eval_time: 60m
        alertname: CofferKeyNeedsRotation
        exp_alerts:
          - exp_labels: { severity: warning, path: old }
            exp_annotations:
              summary: 'Rotate old: an estimated 3.6G encryptions are over half of its limit'
              runbook: docs/secrets/transit.md#nonces-and-convergent-encryption

  - name: a cluster that is well
    interval: 1m
    input_series:
      - { series: 'up{job="vault",instance="a"}', values: 1x70 }
      - { series: 'vault_core_unsealed{job="vault",instance="a"}', values: 1x70 }
      - { series: 'vault_core_unsealed{job="vault",instance="b"}', values: 1x70 }
      - { series: 'vault_core_unsealed{job="vault",instance="c"}', values: 1x70 }
      - { series: 'vault_core_active{job="vault",instance="a"}', values: 1x70 }
      - { series: 'vault_core_active{job="vault",instance="b"}', values: 0x70 }
      - { series: 'vault_autopilot_failure_tolerance{job="vault",instance="a"}', values: 1x70 }
      - { series: 'vault_core_leadership_lost_count{instance="a"}', values: 0x20 1x50 }
      - { series: 'vault_runtime_event_loop_stalls{instance="a"}', values: 0x20 1x50 }
      - { series: 'vault_core_response_status_code{instance="a",type="2xx"}', values: 0+60x70 }
      - { series: 'vault_core_response_status_code{instance="a",type="5xx"}', values: 0+1x70 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="0.1"}', values: 0+60x70 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="+Inf"}', values: 0+60x70 }
      - { series: 'vault_identity_scim_token_expiration_time_epoch{client="okta"}', values: 2000000x70 }
      - { series: 'vault_secret_kv_expiry{mount_point="kv/",state="valid"}', values: 3x70 }
      - { series: 'vault_secret_kv_expiry{mount_point="kv/",state="expired"}', values: 0x70 }
      - { series: 'vault_core_clock_hold_remaining_seconds{instance="a"}', values: 0x29 300-60x5 0x35 }
      - { series: 'vault_seal_unreachable_time{instance="a",seal_wrapper_name="awskms"}', values: 0x29 60000 0x40 }
      - { series: 'vault_seal_recovery_keys_missing{job="vault",instance="a"}', values: 1x10 0x60 }
    alert_rule_test:
      - { eval_time: 30m, alertname: CofferDown }
      - { eval_time: 30m, alertname: CofferClockJumped }
      - { eval_time: 30m, alertname: CofferKeyServiceAway }
      - { eval_time: 30m, alertname: CofferWithoutRecoveryKeys }
      - { eval_time: 30m, alertname: CofferSealed }
      - { eval_time: 30m, alertname: CofferWithoutActiveNode }
      - { eval_time: 30m, alertname: CofferCannotLoseANode }
      - { eval_time: 30m, alertname: CofferLeadershipLost }
      - { eval_time: 30m, alertname: CofferEventLoopStalls }
      - { eval_time: 30m, alertname: CofferFails }
      - { eval_time: 30m, alertname: CofferSlow }
      - { eval_time: 30m, alertname: CofferScimTokenExpires }
      - { eval_time: 30m, alertname: CofferSecretExpires }

  - name: a cluster in trouble
    interval: 1m
    input_series:
      - { series: 'vault_core_unsealed{job="vault",instance="a"}', values: 0x10 }
      - { series: 'vault_core_unsealed{job="vault",instance="b"}', values: 1x10 }
      - { series: 'vault_core_unsealed{job="vault",instance="c"}', values: 1x10 }
      - { series: 'vault_core_active{job="vault",instance="a"}', values: 0x10 }
      - { series: 'vault_autopilot_failure_tolerance{job="vault",instance="b"}', values: 0x10 }
      - { series: 'vault_raft_peers{job="vault",instance="b"}', values: 3x10 }
      - { series: 'vault_core_leadership_lost_count{instance="a"}', values: 0 0 3x10 }
      - { series: 'vault_runtime_event_loop_stalls{instance="a"}', values: 0 0 3x10 }
      - { series: 'vault_core_response_status_code{instance="a",type="2xx"}', values: 0+60x10 }
      - { series: 'vault_core_response_status_code{instance="a",type="5xx"}', values: 0+60x10 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="2.5"}', values: 0x10 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="5"}', values: 0+60x10 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="+Inf"}', values: 0+60x10 }
      - { series: 'vault_identity_scim_token_expiration_time_epoch{client="okta"}', values: 0x10 }
      - { series: 'vault_secret_kv_expiry{mount_point="kv/",state="expiring"}', values: 2x10 }
      - { series: 'vault_core_clock_hold_remaining_seconds{instance="b"}', values: 3600-60x10 }
      - { series: 'vault_seal_unreachable_time{instance="b",seal_wrapper_name="awskms"}', values: 0+60000x10 }
      - { series: 'vault_seal_recovery_keys_missing{job="vault",instance="b"}', values: 1x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferWithoutRecoveryKeys
        exp_alerts:
          - exp_labels: { severity: warning, job: vault }
            exp_annotations:
              { summary: The cluster vault has no recovery keys, runbook: docs/operations/self-initialization.md }
      - eval_time: 10m
        alertname: CofferClockJumped
        exp_alerts:
          - exp_labels: { severity: critical, instance: b }
            exp_annotations:
              summary: The clock of b jumped ahead. Check it before cleanup resumes
              runbook: docs/operations/runbooks.md#the-clock-jumped
      - eval_time: 10m
        alertname: CofferKeyServiceAway
        exp_alerts:
          - exp_labels: { severity: critical, instance: b, seal_wrapper_name: awskms }
            exp_annotations:
              summary: b cannot use its seal awskms. Do not restart any node
              runbook: docs/operations/auto-unseal.md#the-provider-is-unavailable
      - eval_time: 10m
        alertname: CofferSealed
        exp_alerts:
          - exp_labels: { severity: critical, job: vault, instance: a }
            exp_annotations: { summary: a is sealed, runbook: docs/operations/runbooks.md#a-node-is-sealed }
      - eval_time: 10m
        alertname: CofferWithoutActiveNode
        exp_alerts:
          - exp_labels: { severity: critical, job: vault }
            exp_annotations:
              summary: The cluster vault has no active node, so writes fail
              runbook: docs/operations/runbooks.md#lost-quorum
      - eval_time: 10m
        alertname: CofferCannotLoseANode
        exp_alerts:
          - exp_labels: { severity: warning, job: vault, instance: b }
            exp_annotations:
              summary: The cluster loses quorum if one more node fails
              runbook: docs/operations/runbooks.md#a-node-is-down
      - eval_time: 10m
        alertname: CofferFails
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 50% of the responses of a are server errors
              runbook: docs/operations/runbooks.md#triage
      - eval_time: 10m
        alertname: CofferSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The 99th percentile of request latency is 4.975s on a
              runbook: docs/operations/runbooks.md#frequent-leader-elections
      - eval_time: 10m
        alertname: CofferScimTokenExpires
        exp_alerts:
          - exp_labels: { severity: warning, client: okta }
            exp_annotations:
              summary: 'Deprovisioning will soon stop: renew the token of the SCIM client okta'
              runbook: docs/concepts/scim.md
      - eval_time: 10m
        alertname: CofferSecretExpires
        exp_alerts:
          - exp_labels: { severity: warning, mount_point: kv/, state: expiring }
            exp_annotations:
              summary: 'kv/ has expiring secrets: 2'
              runbook: docs/secrets/kv.md#expiry-dates
      - eval_time: 10m
        alertname: CofferEventLoopStalls
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a stalls repeatedly. Its log names the requests in progress
              runbook: docs/operations/runbooks.md#frequent-leader-elections
      - eval_time: 10m
        alertname: CofferLeadershipLost
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a lost leadership 3 times within an hour
              runbook: docs/operations/runbooks.md#frequent-leader-elections

  - name: one node is in trouble, and the other is well
    interval: 1m
    input_series:
      - { series: 'up{job="vault",instance="a"}', values: 0x10 }
      - { series: 'up{job="vault",instance="b"}', values: 1x10 }
      - { series: 'vault_audit_disk_free_bytes{instance="a"}', values: 1048576x10 }
      - { series: 'vault_audit_disk_free_bytes{instance="b"}', values: 2e9x10 }
      - { series: 'vault_raft_storage_disk_free_bytes{instance="a"}', values: 1048576x10 }
      - { series: 'vault_raft_storage_disk_free_bytes{instance="b"}', values: 2e9x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferDown
        exp_alerts:
          - exp_labels: { severity: critical, job: vault, instance: a }
            exp_annotations:
              summary: a is not responding
              runbook: docs/operations/runbooks.md#a-node-is-down
      - eval_time: 10m
        alertname: CofferAuditDiskNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: An audit device of a has only 1MiB free
              runbook: docs/operations/runbooks.md#audit-devices-are-failing
      - eval_time: 10m
        alertname: CofferDiskNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The disk of a has only 1MiB free
              runbook: docs/operations/runbooks.md#the-disk-is-nearly-full

  - name: one of three nodes is down, and has no series; a lone node is no alarm
    interval: 1m
    input_series:
      - { series: 'vault_core_unsealed{job="vault",instance="a"}', values: 1x10 }
      - { series: 'vault_core_unsealed{job="vault",instance="b"}', values: 1x10 }
      - { series: 'vault_autopilot_failure_tolerance{job="vault",instance="a"}', values: 0x10 }
      - { series: 'vault_raft_peers{job="vault",instance="a"}', values: 3x10 }
      - { series: 'vault_autopilot_failure_tolerance{job="lone",instance="z"}', values: 0x10 }
      - { series: 'vault_raft_peers{job="lone",instance="z"}', values: 1x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferCannotLoseANode
        exp_alerts:
          - exp_labels: { severity: warning, job: vault, instance: a }
            exp_annotations:
              summary: The cluster loses quorum if one more node fails
              runbook: docs/operations/runbooks.md#a-node-is-down

  - name: trouble that fails no request
    interval: 1m
    input_series:
      - { series: 'vault_audit_entries_missed{instance="a"}', values: 0x5 40x5 }
      - { series: 'vault_audit_entries_missed{instance="b"}', values: 7x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferAuditEntriesMissed
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: An audit device of a missed entries. The server log names it
              runbook: docs/operations/audit.md

  - name: DR replication
    interval: 1m
    input_series:
      - { series: 'vault_replication_dr_spool_bytes{instance="a"}', values: 90x10 }
      - { series: 'vault_replication_dr_spool_limit_bytes{instance="a"}', values: 100x10 }
      - { series: 'vault_replication_dr_spool_bytes{instance="b"}', values: 10x10 }
      - { series: 'vault_replication_dr_spool_limit_bytes{instance="b"}', values: 100x10 }
      - { series: 'vault_replication_dr_unconfirmed_writes{instance="a"}', values: _x5 1x5 }
      - { series: 'vault_replication_dr_unconfirmed_writes{instance="b"}', values: 3x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferReplicationSpoolFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The spool of a is nearly full, so a secondary will need a snapshot
              runbook: docs/operations/replication.md#a-secondary-lags-or-is-disconnected
      - eval_time: 10m
        alertname: CofferReplicationUnconfirmedWrites
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a acknowledged keys or revocations that no secondary has confirmed
              runbook: docs/operations/replication.md#writes-that-wait-for-the-secondary

  - name: a condition fires once for all nodes, also across a failover, and resolves
    interval: 1m
    input_series:
      - series: 'vault_core_conditions{job="vault",instance="a",code="storage-rolled-back",severity="critical",status="active"}'
        values: 1x12 stale
      - series: 'vault_core_conditions{job="vault",instance="b",code="storage-rolled-back",severity="critical",status="active"}'
        values: 1x12 stale
      - series: 'vault_core_conditions{job="vault",instance="a",code="mount-tainted",severity="warning",status="active"}'
        values: 1x5 stale
      - series: 'vault_core_conditions{job="vault",instance="b",code="mount-tainted",severity="warning",status="active"}'
        values: _x6 1x9
    alert_rule_test:
      - eval_time: 0m
        alertname: CofferConditionCritical
        exp_alerts: []
      - eval_time: 1m
        alertname: CofferConditionCritical
        exp_alerts:
          - exp_labels: { severity: critical, job: vault, code: storage-rolled-back }
            exp_annotations:
              summary: Condition storage-rolled-back in the cluster vault. Run `coffer operator check`
              runbook: docs/reference/conditions.md#storage-rolled-back
      - eval_time: 10m
        alertname: CofferConditionWarning
        exp_alerts:
          - exp_labels: { severity: warning, job: vault, code: mount-tainted }
            exp_annotations:
              summary: Condition mount-tainted in the cluster vault. Run `coffer operator check`
              runbook: docs/reference/conditions.md#mount-tainted
      - eval_time: 13m
        alertname: CofferConditionCritical
        exp_alerts: []

  - name: unknown conditions share one warning
    interval: 1m
    input_series:
      - series: 'vault_core_conditions{job="vault",instance="a",code="storage-failing",severity="critical",status="unknown"}'
        values: 1x10
      - series: 'vault_core_conditions{job="vault",instance="b",code="sync-failing",severity="warning",status="unknown"}'
        values: 1x10
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferConditionCritical
        exp_alerts: []
      - eval_time: 10m
        alertname: CofferConditionWarning
        exp_alerts:
          - exp_labels: { severity: warning, job: vault, code: unknown }
            exp_annotations:
              summary: Condition unknown in the cluster vault. Run `coffer operator check`
              runbook: docs/reference/conditions.md#unknown

  - name: a node that is down raises one alert
    interval: 1m
    input_series:
      - series: 'up{job="vault",instance="a"}'
        values: 0x20
      - series: 'vault_core_active{job="vault",instance="b"}'
        values: 1x20
      - series: 'vault_core_conditions{job="vault",instance="b",code="node-unhealthy",severity="warning",status="active"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferDown"}', value: 1 }

  - name: a sealed node raises one alert
    interval: 1m
    input_series:
      - series: 'vault_core_unsealed{job="vault",instance="a"}'
        values: 0x20
      - series: 'vault_core_conditions{job="vault",instance="a",code="node-sealed",severity="critical",status="active"}'
        values: 1x20
      - series: 'vault_core_active{job="vault",instance="b"}'
        values: 1x20
      - series: 'vault_core_conditions{job="vault",instance="b",code="node-unhealthy",severity="warning",status="active"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferSealed"}', value: 1 }

  - name: a node that is cut off raises one alert
    interval: 1m
    input_series:
      - series: 'vault_core_conditions{job="vault",instance="a",code="no-leader",severity="critical",status="active"}'
        values: 1x20
      - series: 'vault_core_active{job="vault",instance="b"}'
        values: 1x20
      - series: 'vault_core_conditions{job="vault",instance="b",code="node-unhealthy",severity="warning",status="active"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferConditionCritical", code="no-leader"}', value: 1 }

  - name: a node that is far behind raises one alert, also while a node of another cluster is down
    interval: 1m
    input_series:
      - series: 'up{job="vault",instance="z",namespace="other"}'
        values: 0x20
      - series: 'vault_core_active{job="vault",instance="b"}'
        values: 1x20
      - series: 'vault_core_conditions{job="vault",instance="b",code="node-unhealthy",severity="warning",status="active"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferDown"}', value: 1 }
          - { labels: '{alertname="CofferConditionWarning", code="node-unhealthy"}', value: 1 }

  - name: lost quorum raises one alert
    interval: 1m
    input_series:
      - series: 'vault_core_active{job="vault",instance="a"}'
        values: 0x20
      - series: 'vault_core_conditions{job="vault",instance="a",code="no-leader",severity="critical",status="active"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferWithoutActiveNode"}', value: 1 }

  - name: a KMS outage and a clock jump raise one alert each
    interval: 1m
    input_series:
      - series: 'vault_seal_unreachable_time{job="vault",instance="a"}'
        values: 0+60000x20
      - series: 'vault_core_conditions{job="vault",instance="a",code="kms-unavailable",severity="critical",status="active"}'
        values: 1x20
      - series: 'vault_core_clock_hold_remaining_seconds{job="vault",instance="a"}'
        values: 900-60x15
      - series: 'vault_core_conditions{job="vault",instance="a",code="clock-hold",severity="warning",status="active"}'
        values: 1x14 stale
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferKeyServiceAway"}', value: 1 }
          - { labels: '{alertname="CofferClockJumped"}', value: 1 }

  - name: a fault with a metric of its own raises only the alert for its condition
    interval: 1m
    input_series:
      - series: 'vault_raft_storage_disk_ok{job="vault",instance="a"}'
        values: 0x20
      - series: 'vault_core_conditions{job="vault",instance="a",code="storage-failing",severity="critical",status="active"}'
        values: 1x20
      - series: 'vault_secrets_sync_failing{job="vault",instance="a"}'
        values: 1x20
      - series: 'vault_core_conditions{job="vault",instance="a",code="sync-failing",severity="warning",status="active"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 20m
        expr: count by (alertname, code) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        exp_samples:
          - { labels: '{alertname="CofferConditionCritical", code="storage-failing"}', value: 1 }
          - { labels: '{alertname="CofferConditionWarning", code="sync-failing"}', value: 1 }
