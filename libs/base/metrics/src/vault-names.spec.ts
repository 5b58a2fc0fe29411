import { describe, expect, it } from '@jest/globals';
import { COUNTERS, GAUGES, SUMMARIES } from './metric-list.ts';
import type { MetricDeclaration } from './metric-list.ts';

/*
 * What public dashboards and rules for Vault read, with the labels that they ask for. `<…>` is a part of the name that
 * varies. Node counts no objects, so `runtime_heap_objects`, `runtime_malloc_count` and `runtime_free_count` lack.
 */
const WANTED = {
  gauge: `core_unsealed{cluster} core_active{cluster} core_standby core_in_flight_requests core_locked_users
    core_mount_table_num_entries{type,local} core_mount_table_size{type,local} core_replication_dr_primary
    core_replication_dr_secondary core_replication_performance_primary core_replication_performance_secondary
    autopilot_healthy autopilot_failure_tolerance autopilot_node_healthy{node_id} raft_leader_oldestLogAge
    raft_storage_stats_commit_index{peer_id} raft_storage_stats_applied_index{peer_id}
    raft_storage_stats_fsm_pending{peer_id} raft_storage_stats_term{peer_id} raft_storage_bolt_write_count{database}
    raft_storage_bolt_page_bytes_allocated{database} raft_storage_bolt_freelist_free_pages{database}
    expire_num_leases expire_num_irrevocable_leases expire_leases_by_expiration token_count
    token_count_by_auth{auth_method} token_count_by_policy{policy} token_count_by_ttl{creation_ttl}
    identity_num_entities identity_entity_count identity_entity_alias_count secret_kv_count{mount_point}
    secrets_pki_tidy_start_time_epoch secrets_pki_tidy_cert_store_current_entry
    secrets_pki_tidy_cert_store_total_entries secrets_pki_tidy_cert_store_total_entries_remaining
    secrets_pki_tidy_revoked_cert_current_entry secrets_pki_tidy_revoked_cert_total_entries
    secrets_pki_tidy_revoked_cert_total_entries_remaining runtime_alloc_bytes runtime_sys_bytes runtime_num_goroutines
    runtime_total_gc_runs runtime_total_gc_pause_ns process_resident_memory_bytes process_open_fds process_max_fds
    process_start_time_seconds`,
  counter: `core_response_status_code{type} quota_rate_limit_violation raft_apply raft_storage_bolt_write_time{database}
    expire_lease_expiration expire_lease_expiration_error secret_lease_creation{mount_point,secret_engine}
    token_creation{mount_point,auth_method} identity_entity_creation audit_log_request_failure
    audit_log_response_failure cache_hit cache_miss cache_write secrets_pki_tidy_success secrets_pki_tidy_failure
    secrets_pki_tidy_cert_store_deleted_count secrets_pki_tidy_revoked_cert_deleted_count database_Initialize_error
    database_NewUser_error database_UpdateUser_error database_DeleteUser_error
    database_<type>_Initialize_error database_<type>_NewUser_error database_<type>_UpdateUser_error
    database_<type>_DeleteUser_error seal_encrypt seal_decrypt process_cpu_seconds_total
    raft_state_leader raft_state_candidate raft_state_follower`,
  summary: `core_leadership_lost core_leadership_setup_failed core_step_down core_unseal core_seal core_handle_request
    core_handle_login_request core_check_token core_fetch_acl_and_token route_<operation>_<mount>
    rollback_attempt_<mount> raft_commitTime raft_leader_lastContact raft_boltdb_storeLogs expire_register expire_renew
    expire_revoke expire_revoke_force expire_fetch_lease_times token_create token_store token_lookup token_revoke
    audit_log_request audit_log_response policy_get_policy policy_set_policy barrier_get barrier_put barrier_list
    barrier_delete <storage>_get <storage>_put <storage>_list <storage>_delete secrets_pki_tidy_duration
    database_Initialize database_NewUser database_UpdateUser database_DeleteUser
    database_<type>_Initialize database_<type>_NewUser database_<type>_UpdateUser database_<type>_DeleteUser
    database_Close database_<type>_Close raft_leader_dispatchLog raft_fsm_apply seal_encrypt_time seal_decrypt_time`,
};

const LISTS: Readonly<Record<keyof typeof WANTED, Readonly<Record<string, MetricDeclaration>>>> = {
  gauge: GAUGES,
  counter: COUNTERS,
  summary: SUMMARIES,
};

const spelled = (name: string): string => name.replace(/[.-]/g, '_').replace(/\{(\w+)\}/g, '<$1>');

describe.each(['gauge', 'counter', 'summary'] as const)('each %s that is read of Vault', (type) => {
  const declared = new Map(Object.entries(LISTS[type]).map(([name, metric]) => [spelled(name), metric]));

  it('is there, with its labels, and in milliseconds where it is a duration', () => {
    const lacking = WANTED[type].split(/\s+/).filter((wanted) => {
      const [name = '', ...asked] = wanted.split(/[{,}]/).filter(Boolean);
      const metric = declared.get(name);
      if (!metric || (type === 'summary' && !metric.help.includes('in milliseconds'))) return true;
      const labels = [...(metric.labels ?? []), ...(metric.ofCluster ? ['cluster'] : [])];
      return asked.some((label) => !labels.includes(label));
    });
    expect(lacking).toEqual([]);
  });
});
