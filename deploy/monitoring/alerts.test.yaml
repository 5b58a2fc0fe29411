# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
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
      - { series: 'vault_core_response_status_code{instance="a",type="2xx"}', values: 0+60x70 }
      - { series: 'vault_core_response_status_code{instance="a",type="5xx"}', values: 0+1x70 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="0.1"}', values: 0+60x70 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="+Inf"}', values: 0+60x70 }
      - { series: 'vault_core_certificate_expiration_time_epoch{listener="a"}', values: 2000000x70 }
      - { series: 'vault_identity_scim_token_expiration_time_epoch{client="okta"}', values: 2000000x70 }
      - { series: 'vault_seal_unreachable_time{instance="a",seal_wrapper_name="awskms"}', values: 0x29 60000 0x40 }
      - { series: 'vault_seal_recovery_keys_missing{job="vault",instance="a"}', values: 1x10 0x60 }
    alert_rule_test:
      - { eval_time: 30m, alertname: CofferDown }
      - { eval_time: 30m, alertname: CofferKeyServiceAway }
      - { eval_time: 30m, alertname: CofferWithoutRecoveryKeys }
      - { eval_time: 30m, alertname: CofferSealed }
      - { eval_time: 30m, alertname: CofferWithoutActiveNode }
      - { eval_time: 30m, alertname: CofferCannotLoseANode }
      - { eval_time: 30m, alertname: CofferLeadershipLost }
      - { eval_time: 30m, alertname: CofferFails }
      - { eval_time: 30m, alertname: CofferSlow }
      - { eval_time: 30m, alertname: CofferCertificateExpires }
      - { eval_time: 30m, alertname: CofferScimTokenExpires }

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
      - { series: 'vault_core_response_status_code{instance="a",type="2xx"}', values: 0+60x10 }
      - { series: 'vault_core_response_status_code{instance="a",type="5xx"}', values: 0+60x10 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="2.5"}', values: 0x10 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="5"}', values: 0+60x10 }
      - { series: 'vault_core_handle_request_seconds_bucket{instance="a",le="+Inf"}', values: 0+60x10 }
      - { series: 'vault_core_certificate_expiration_time_epoch{listener="a"}', values: 87000x10 }
      - { series: 'vault_identity_scim_token_expiration_time_epoch{client="okta"}', values: 0x10 }
      - { series: 'vault_events_webhooks_failing{instance="b"}', values: 2x10 }
      - { series: 'vault_mounts_tasks_failing{instance="b"}', values: 2x10 }
      - { series: 'vault_seal_unreachable_time{instance="b",seal_wrapper_name="awskms"}', values: 0+60000x10 }
      - { series: 'vault_seal_recovery_keys_missing{job="vault",instance="b"}', values: 1x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferWithoutRecoveryKeys
        exp_alerts:
          - exp_labels: { severity: warning, job: vault }
            exp_annotations: { summary: The cluster vault has no recovery keys, runbook: docs/initialize.md }
      - eval_time: 10m
        alertname: CofferKeyServiceAway
        exp_alerts:
          - exp_labels: { severity: critical, instance: b, seal_wrapper_name: awskms }
            exp_annotations:
              summary: b cannot use its seal awskms. Restart no node
              runbook: docs/seals.md#a-key-service-is-away
      - eval_time: 10m
        alertname: CofferSealed
        exp_alerts:
          - exp_labels: { severity: critical, job: vault, instance: a }
            exp_annotations: { summary: a is sealed, runbook: docs/runbooks.md#a-node-is-sealed }
      - eval_time: 10m
        alertname: CofferWithoutActiveNode
        exp_alerts:
          - exp_labels: { severity: critical, job: vault }
            exp_annotations:
              summary: No node of vault is active, so nothing can be written
              runbook: docs/runbooks.md#the-quorum-is-lost
      - eval_time: 10m
        alertname: CofferCannotLoseANode
        exp_alerts:
          - exp_labels: { severity: warning, job: vault, instance: b }
            exp_annotations:
              summary: The cluster stops if one more node is lost
              runbook: docs/runbooks.md#a-node-is-lost
      - eval_time: 10m
        alertname: CofferFails
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 50% of the answers of a are failures
              runbook: docs/runbooks.md#first-look
      - eval_time: 10m
        alertname: CofferSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: One request of a hundred takes 4.975s on a
              runbook: docs/runbooks.md#the-lead-changes-often
      - eval_time: 10m
        alertname: CofferCertificateExpires
        exp_alerts:
          - exp_labels: { severity: warning, listener: a }
            exp_annotations:
              summary: The certificate of a ends in 1d 0h 0m 0s
              runbook: docs/runbooks.md#a-certificate-has-expired
      - eval_time: 10m
        alertname: CofferScimTokenExpires
        exp_alerts:
          - exp_labels: { severity: warning, client: okta }
            exp_annotations:
              summary: 'Who leaves is soon not barred any more: renew the token of the directory okta'
              runbook: docs/scim.md
      - eval_time: 10m
        alertname: CofferWebhookFails
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: 2 webhooks take no events. The log of b names them
              runbook: docs/events.md#webhooks
      - eval_time: 10m
        alertname: CofferRotationFails
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: 2 passwords or other tasks of mounts are overdue. The log of b names them
              runbook: docs/runbooks.md#a-service-of-an-engine-is-away
      - eval_time: 10m
        alertname: CofferLeadershipLost
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: a has lost the lead 3 times within an hour
              runbook: docs/runbooks.md#the-lead-changes-often

  - name: one node is in trouble, and the other is well
    interval: 1m
    input_series:
      - { series: 'up{job="vault",instance="a"}', values: 0x10 }
      - { series: 'up{job="vault",instance="b"}', values: 1x10 }
      - { series: 'vault_autopilot_node_healthy{node_id="a"}', values: 0x10 }
      - { series: 'vault_autopilot_node_healthy{node_id="b"}', values: 1x10 }
      - { series: 'vault_audit_devices_failing{instance="a"}', values: 2x10 }
      - { series: 'vault_audit_devices_failing{instance="b"}', values: 0x10 }
      - { series: 'vault_audit_disk_free_bytes{instance="a"}', values: 1048576x10 }
      - { series: 'vault_audit_disk_free_bytes{instance="b"}', values: 2e9x10 }
      - { series: 'vault_raft_storage_disk_ok{instance="a"}', values: 0x10 }
      - { series: 'vault_raft_storage_disk_ok{instance="b"}', values: 1x10 }
      - { series: 'vault_raft_storage_disk_free_bytes{instance="a"}', values: 1048576x10 }
      - { series: 'vault_raft_storage_disk_free_bytes{instance="b"}', values: 2e9x10 }
      - { series: 'vault_storage_writes_refused{instance="a"}', values: 1x10 }
      - { series: 'vault_storage_writes_refused{instance="b"}', values: 0x10 }
      - { series: 'vault_autosnapshots_failing{instance="a"}', values: 2x10 }
      - { series: 'vault_autosnapshots_failing{instance="b"}', values: 0x10 }
      - { series: 'vault_expire_num_irrevocable_leases{instance="a"}', values: 2x10 }
      - { series: 'vault_expire_num_irrevocable_leases{instance="b"}', values: 0x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferDown
        exp_alerts:
          - exp_labels: { severity: critical, job: vault, instance: a }
            exp_annotations:
              summary: a does not answer
              runbook: docs/runbooks.md#a-node-is-lost
      - eval_time: 10m
        alertname: CofferMemberUnhealthy
        exp_alerts:
          - exp_labels: { severity: warning, node_id: a }
            exp_annotations:
              summary: The member a is not healthy
              runbook: docs/runbooks.md#a-node-is-lost
      - eval_time: 10m
        alertname: CofferAuditDeviceFails
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: 2 audit devices of a do not work. Without any, requests are refused
              runbook: docs/runbooks.md#all-requests-get-500
      - eval_time: 10m
        alertname: CofferAuditDiskNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: An audit device of a has room for 1MiB
              runbook: docs/runbooks.md#all-requests-get-500
      - eval_time: 10m
        alertname: CofferDiskFails
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: 'The disk of a does not work, or is full'
              runbook: docs/runbooks.md#health-says-474
      - eval_time: 10m
        alertname: CofferDiskNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The disk of a has room for 1MiB
              runbook: docs/runbooks.md#the-disk-is-full
      - eval_time: 10m
        alertname: CofferDatabaseRefusesWrites
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: The database of a takes no writes
              runbook: docs/runbooks.md#the-database-is-away
      - eval_time: 10m
        alertname: CofferSnapshotFails
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: The last snapshot of 2 schedules failed
              runbook: docs/backups.md#on-a-schedule
      - eval_time: 10m
        alertname: CofferLeaseCannotBeRevoked
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 2 secrets could not be revoked and may still be good. See `sys/leases?type=irrevocable`
              runbook: docs/runbooks.md#a-service-of-an-engine-is-away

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
              summary: The cluster stops if one more node is lost
              runbook: docs/runbooks.md#a-node-is-lost

  - name: trouble that fails no request
    interval: 1m
    input_series:
      - { series: 'vault_raft_storage_clock_skew_ms{instance="a"}', values: -60000x10 }
      - { series: 'vault_raft_storage_clock_skew_ms{instance="b"}', values: 20x10 }
      - { series: 'vault_audit_entries_missed{instance="a"}', values: 0x5 40x5 }
      - { series: 'vault_audit_entries_missed{instance="b"}', values: 7x10 }
      - { series: 'vault_autosnapshots_resting{instance="a"}', values: 2x10 }
      - { series: 'vault_autosnapshots_resting{instance="b"}', values: 0x10 }
    alert_rule_test:
      - eval_time: 10m
        alertname: CofferClockWrong
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: The clock of a is wrong, so it cannot lead
              runbook: docs/runbooks.md#health-says-474
      - eval_time: 10m
        alertname: CofferAuditEntriesMissed
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: An audit device of a lacks entries. The log names it
              runbook: docs/operating.md#audit
      - eval_time: 10m
        alertname: CofferSnapshotsRest
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: 2 schedules take no snapshots since a restore
              runbook: docs/runbooks.md#the-cluster-is-lost
