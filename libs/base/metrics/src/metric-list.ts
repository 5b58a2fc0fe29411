/** A metric, by its name in the lists below. */
export interface MetricDeclaration {
  /** What it tells, with its unit: shown by Prometheus and in docs/metrics.md. */
  readonly help: string;
  /** Names of labels. A name in braces is part of the metric's name: `route.{operation}.{mount}`. */
  readonly labels?: readonly string[];
  /** Has the label `cluster`, the name of the cluster, as in Vault. */
  readonly ofCluster?: true;
  /** The name stands alone, without `vault` before it. */
  readonly isBare?: true;
  /** Of a duration: there is also a histogram in seconds, `…_seconds`. */
  readonly hasHistogram?: true;
}

/** Values as they are now. */
export const GAUGES = {
  'core.unsealed': { help: '1 while the node is unsealed, 0 while it is sealed.', ofCluster: true },
  'core.active': { help: '1 while the node is the active one.', ofCluster: true },
  'core.standby': { help: '1 while the node is an unsealed standby.', ofCluster: true },
  'core.in_flight_requests': { help: 'Requests that are being answered.', ofCluster: true },
  'core.locked_users': { help: 'Names that are locked out after failed logins.', ofCluster: true },
  'core.mount_table.num_entries': {
    help: 'Mounts of the namespaces in use, on the active node.',
    labels: ['type', 'local'],
    ofCluster: true,
  },
  'core.mount_table.size': {
    help: 'Size of their records, in bytes, on the active node.',
    labels: ['type', 'local'],
    ofCluster: true,
  },
  'core.replication.dr.primary': { help: '0: clusters are not replicated.', ofCluster: true },
  'core.replication.dr.secondary': { help: '0: clusters are not replicated.', ofCluster: true },
  'core.replication.performance.primary': { help: '0: clusters are not replicated.', ofCluster: true },
  'core.replication.performance.secondary': { help: '0: clusters are not replicated.', ofCluster: true },
  'core.certificate.expiration_time_epoch': {
    help: 'When a certificate of a listener ends, in seconds since 1970.',
    labels: ['listener'],
  },
  'seal.unreachable.time': {
    help: 'For how long a key service has not done what the seal needs, in milliseconds; 0 while it does.',
    labels: ['seal_wrapper_name'],
  },
  'seal.recovery_keys_missing': { help: '1 while an unsealed cluster that initialised itself has no recovery keys.' },
  'audit.devices': { help: 'Audit devices that are enabled.' },
  'audit.devices_failing': { help: 'Audit devices that do not work.' },
  'audit.disk_free_bytes': { help: 'Room left on the fullest disk of an audit device, in bytes.' },
  'events.subscriptions': { help: 'Programs that hear of events by a connection to this node.' },
  'events.webhooks_failing': { help: 'Webhooks that did not take their last message; on the active node.' },
  'events.webhooks_waiting': { help: 'Events that wait for webhooks; on the active node.' },
  'autosnapshots.schedules': { help: 'Schedules of snapshots, on the active node.' },
  'autosnapshots.failing': { help: 'Schedules whose last snapshot failed.' },
  'autosnapshots.resting': { help: 'Schedules that rest after a restore.' },
  'raft.peers': { help: 'Members of the cluster; on the active node.' },
  'raft.leader.oldestLogAge': {
    help: 'For how long the first entry of the log has been seen there, in milliseconds; on the active node.',
  },
  'autopilot.healthy': { help: '1 while all members are healthy; on the active node.' },
  'autopilot.failure_tolerance': { help: 'Healthy voters that can be lost at once; on the active node.' },
  'autopilot.optimistic_failure_tolerance': {
    help: 'Members that can be lost one after the other, while standbys take over; on the active node.',
  },
  'autopilot.node.healthy': { help: '1 while the member is healthy; on the active node.', labels: ['node_id'] },
  'raft_storage.stats.applied_index': { help: 'The last applied index.', labels: ['peer_id'], ofCluster: true },
  'raft_storage.stats.commit_index': {
    help: 'The last index known to be committed.',
    labels: ['peer_id'],
    ofCluster: true,
  },
  'raft_storage.stats.fsm_pending': {
    help: 'Committed entries that are not applied yet.',
    labels: ['peer_id'],
    ofCluster: true,
  },
  'raft_storage.stats.term': { help: 'The term of the last election.', labels: ['peer_id'], ofCluster: true },
  'raft_storage.follower.applied_index_delta': {
    help: 'Entries that a member has yet to get; on the active node.',
    labels: ['peer_id'],
  },
  'raft_storage.follower.last_heartbeat_ms': {
    help: 'Since a member was last heard, in milliseconds; on the active node.',
    labels: ['peer_id'],
  },
  'raft_storage.bolt.write.count': { help: 'Synced writes since the start.', labels: ['database'], ofCluster: true },
  'raft_storage.bolt.page.bytes_allocated': {
    help: 'Size of the database on disk, in bytes.',
    labels: ['database'],
    ofCluster: true,
  },
  'raft_storage.bolt.freelist.free_pages': {
    help: 'Free pages of 4 KiB on the file system of the database.',
    labels: ['database'],
    ofCluster: true,
  },
  'raft_storage.log.entries': { help: 'Entries in the log.' },
  'raft_storage.log.bytes': { help: 'Length of the log, in bytes.' },
  'raft_storage.state.bytes': { help: 'Size of the state on disk, in bytes.' },
  'raft_storage.disk.bytes': { help: 'Size of the storage folder, in bytes.' },
  'raft_storage.disk.free_bytes': { help: 'Room left on its file system, in bytes.' },
  'raft_storage.disk.ok': { help: '1 while the disk works.' },
  'raft_storage.fsync.last_ms': { help: 'Time of the last synced write, in milliseconds.' },
  'raft_storage.fsync.max_ms': { help: 'Longest time of a synced write, in milliseconds.' },
  'raft_storage.fsync.running_ms': { help: 'For how long a write is under way, in milliseconds.' },
  'raft_storage.clock.skew_ms': { help: 'How far this clock is ahead of the others, in milliseconds.' },
  'raft_storage.writes.queued': { help: 'Writes that wait for their turn.' },
  'raft_storage.writes.pending': { help: 'Writes that are being committed.' },
  'storage.clock_skew_ms': { help: 'How far this clock is ahead of the others, in milliseconds.' },
  'storage.silent_ms': { help: 'Since the last answer of the database, in milliseconds.' },
  'storage.answer_ms': { help: 'What the last answer of the database took, in milliseconds.' },
  'storage.writes_refused': { help: '1 while the database refuses every write; on the active node.' },
  'expire.num_leases': { help: 'Leases of secrets and tokens; on the active node.' },
  'expire.num_irrevocable_leases': { help: 'Leases that could not be revoked; on the active node.' },
  'mounts.tasks_failing': {
    help: 'Rotations and other tasks of mounts whose last attempt has failed; on the active node.',
  },
  'expire.leases.by_expiration': {
    help: 'Leases by the hour in which they end; on the active node.',
    labels: ['expiring'],
    ofCluster: true,
  },
  'token.count': { help: 'Service tokens; on the active node.', labels: ['namespace'], ofCluster: true },
  'token.count.by_auth': {
    help: 'Service tokens by the auth method that made them; on the active node.',
    labels: ['namespace', 'auth_method'],
    ofCluster: true,
  },
  'token.count.by_policy': {
    help: 'Service tokens by policy; on the active node.',
    labels: ['namespace', 'policy'],
    ofCluster: true,
  },
  'token.count.by_ttl': {
    help: 'Service tokens by the TTL that they were made with; on the active node.',
    labels: ['namespace', 'creation_ttl'],
    ofCluster: true,
  },
  'identity.num_entities': { help: 'Entities of the namespaces in use; on the active node.' },
  'identity.entity.count': { help: 'Entities; on the active node.', labels: ['namespace'], ofCluster: true },
  'identity.entity.alias.count': {
    help: 'Names by which entities log in, by auth method; on the active node, at most once a minute.',
    labels: ['namespace', 'auth_method', 'mount_point'],
    ofCluster: true,
  },
  'secret.kv.count': {
    help: 'Secrets of a KV mount; on the active node, at most once a minute.',
    labels: ['namespace', 'mount_point'],
    ofCluster: true,
  },
  'identity.scim.token_expiration_time_epoch': {
    help: 'When the last token of a SCIM client ends, in seconds since 1970, 0 if there is none; on the active node.',
    labels: ['namespace', 'client'],
  },
  'secrets.pki.tidy.start_time_epoch': { help: 'When the running tidy of PKI began, in seconds since 1970; else 0.' },
  'secrets.pki.tidy.cert_store_current_entry': { help: 'Certificates that it has looked at so far.' },
  'secrets.pki.tidy.revoked_cert_current_entry': { help: 'Revoked ones among them.' },
  'secrets.pki.tidy.cert_store_total_entries': { help: 'Certificates that the last whole tidy found.' },
  'secrets.pki.tidy.cert_store_total_entries_remaining': { help: 'Those that it left.' },
  'secrets.pki.tidy.revoked_cert_total_entries': { help: 'Revoked certificates that it found.' },
  'secrets.pki.tidy.revoked_cert_total_entries_remaining': { help: 'Those that it left.' },
  'secrets.pki.{backend}.total_certificates_stored': {
    help: 'Certificates in the PKI mount of this UUID, if its config/auto-tidy publishes counts.',
    labels: ['backend'],
  },
  'secrets.pki.{backend}.total_revoked_certificates_stored': { help: 'Revoked ones among them.', labels: ['backend'] },
  'runtime.alloc_bytes': { help: 'Heap in use, in bytes.' },
  'runtime.sys_bytes': { help: 'Resident memory, in bytes.' },
  'runtime.num_goroutines': { help: 'What keeps the event loop busy: sockets, timers, work under way.' },
  'runtime.total_gc_runs': { help: 'Collections of garbage since the start.' },
  'runtime.total_gc_pause_ns': { help: 'How long they took together, in nanoseconds.' },
  'runtime.event_loop_utilization': { help: 'Share of its time that the main thread is busy, from 0 to 1.' },
  'runtime.uptime_seconds': { help: 'Age of the process, in seconds.' },
  process_resident_memory_bytes: { help: 'Resident memory, in bytes.', isBare: true },
  process_open_fds: { help: 'Open file descriptors.', isBare: true },
  process_max_fds: { help: 'File descriptors that may be open.', isBare: true },
  process_start_time_seconds: { help: 'When the process began, in seconds since 1970.', isBare: true },
} as const satisfies Record<string, MetricDeclaration>;

/** Counts since the start of the process. All without labels are there from the start, at 0. */
export const COUNTERS = {
  'core.response_status_code': { help: 'Answers by their status.', labels: ['code', 'type'] },
  'core.reader_answers': { help: 'Retired: always 0.' },
  'core.drafted_writes': { help: 'Retired: always 0.' },
  'audit.log_request_failure': { help: 'Requests that no audit device recorded.' },
  'audit.log_response_failure': { help: 'Answers that no audit device recorded.' },
  'audit.log_failure': { help: 'Entries that no audit device took.' },
  'audit.entries_missed': { help: 'Entries that a device lacks, of all devices together.' },
  'audit.{device}.log_request_failure': { help: 'Requests that the device did not record.', labels: ['device'] },
  'audit.{device}.log_response_failure': { help: 'Answers that the device did not record.', labels: ['device'] },
  'cache.hit': { help: 'Reads that were answered from the cache of decrypted records.' },
  'cache.miss': { help: 'Reads that had to ask the storage.' },
  'cache.write': { help: 'Records that were put into the cache.' },
  'database.Initialize.error': { help: 'Checks of connections of the database engine that failed.' },
  'database.NewUser.error': { help: 'Users that a database did not make.' },
  'database.UpdateUser.error': { help: 'Passwords and ends of users that a database did not change.' },
  'database.DeleteUser.error': { help: 'Users that a database did not delete.' },
  'database.{type}.Initialize.error': { help: 'The same by the type of database.', labels: ['type'] },
  'database.{type}.NewUser.error': { help: 'The same by the type of database.', labels: ['type'] },
  'database.{type}.UpdateUser.error': { help: 'The same by the type of database.', labels: ['type'] },
  'database.{type}.DeleteUser.error': { help: 'The same by the type of database.', labels: ['type'] },
  'expire.lease_expiration': { help: 'Leases whose time was over, and that were revoked.' },
  'expire.lease_expiration.error': { help: 'Attempts to revoke them that failed.' },
  'identity.entity.creation': { help: 'Entities that were made.' },
  'quota.lease_count.violation': { help: 'Leases that a lease count quota refused.', labels: ['name'] },
  'quota.rate_limit.violation': { help: 'Requests that a rate limit refused.', labels: ['name'] },
  'raft.apply': { help: 'Entries that this node has written as the leader.' },
  'raft.state.leader': { help: 'Times that this node became the leader.' },
  'raft.state.candidate': { help: 'Times that it began to stand for election.' },
  'raft.state.follower': { help: 'Times that it began to follow.' },
  'raft.snapshots.sent': { help: 'Snapshots of the state that were sent to followers.' },
  'raft.snapshots.installed': { help: 'Snapshots of the state that were taken in.' },
  'raft_storage.bolt.write.time': {
    help: 'How long synced writes took together, in milliseconds.',
    labels: ['database'],
    ofCluster: true,
  },
  'seal.encrypt': { help: 'Keys that a key service was asked to encrypt.' },
  'seal.encrypt.error': { help: 'Keys that it did not encrypt.' },
  'seal.decrypt': { help: 'Keys that a key service was asked to decrypt.' },
  'seal.decrypt.error': { help: 'Keys that it did not decrypt.' },
  'secret.lease.creation': {
    help: 'Leases of secrets that were granted.',
    labels: ['namespace', 'secret_engine', 'mount_point', 'creation_ttl'],
    ofCluster: true,
  },
  'secrets.pki.tidy.success': { help: 'Runs of tidy in PKI mounts that came to their end.' },
  'secrets.pki.tidy.failure': { help: 'Failures of such runs; they are tried again.' },
  'secrets.pki.tidy.cert_store_deleted_count': { help: 'Certificates that they removed, without revoked ones.' },
  'secrets.pki.tidy.revoked_cert_deleted_count': { help: 'Revoked certificates that they removed.' },
  'token.creation': {
    help: 'Tokens that were made.',
    labels: ['namespace', 'auth_method', 'mount_point', 'creation_ttl', 'token_type'],
    ofCluster: true,
  },
  process_cpu_seconds_total: { help: 'Time of processors that was used, in seconds.', isBare: true },
} as const satisfies Record<string, MetricDeclaration>;

/** How long things take, in milliseconds, with quantiles of the last one to two minutes. */
export const SUMMARIES = {
  'core.handle_request': { help: 'Answering a request that is no login, in milliseconds.', hasHistogram: true },
  'core.handle_login_request': { help: 'Answering a login, in milliseconds.', hasHistogram: true },
  'core.fetch_acl_and_token': { help: 'Finding the token of a request and its policies, in milliseconds.' },
  'core.check_token': { help: 'Judging whether a token may do what it asks for, in milliseconds.' },
  'core.leadership_lost': { help: 'How long the node led each time before it lost the lead, in milliseconds.' },
  'core.leadership_setup_failed': { help: 'Attempts to take over the lead that failed, in milliseconds.' },
  'core.step_down': { help: 'Giving up the lead when asked to, in milliseconds.' },
  'core.unseal': { help: 'Taking a key share, and starting where it was the last one, in milliseconds.' },
  'core.post_unseal': { help: 'Starting the services after unsealing, in milliseconds.' },
  'core.seal': { help: 'Sealing the node, in milliseconds.' },
  'route.{operation}.{mount}': {
    help: 'What requests to a mount took, in milliseconds.',
    labels: ['operation', 'mount'],
  },
  'audit.log_request': { help: 'Recording a request, in milliseconds.' },
  'audit.log_response': { help: 'Recording an answer, in milliseconds.' },
  'audit.{device}.log_request': {
    help: 'What the device took to record a request, in milliseconds.',
    labels: ['device'],
  },
  'audit.{device}.log_response': {
    help: 'What the device took to record an answer, in milliseconds.',
    labels: ['device'],
  },
  'barrier.get': { help: 'Reading and decrypting a record that is not in the cache, in milliseconds.' },
  'barrier.put': { help: 'Writing a record, in milliseconds: records of one batch take as long as the batch.' },
  'barrier.delete': { help: 'Deleting a record, in milliseconds: records of one batch take as long as the batch.' },
  'barrier.list': { help: 'Listing records, in milliseconds.' },
  '{storage}.get': { help: 'Reading a record from the database, in milliseconds.', labels: ['storage'] },
  '{storage}.put': { help: 'Writing one there, in milliseconds: as long as its group.', labels: ['storage'] },
  '{storage}.delete': { help: 'Deleting one there, in milliseconds: as long as its group.', labels: ['storage'] },
  '{storage}.list': { help: 'Listing records there, in milliseconds.', labels: ['storage'] },
  'database.Initialize': { help: 'Checking a connection of the database engine, in milliseconds.' },
  'database.NewUser': { help: 'Making a user in a database, in milliseconds.' },
  'database.UpdateUser': { help: 'Changing its password or its end, in milliseconds.' },
  'database.DeleteUser': { help: 'Deleting it, in milliseconds.' },
  'database.Close': { help: 'Letting go of its connections, without waiting for their end, in milliseconds.' },
  'database.{type}.Initialize': { help: 'The same by the type of database, in milliseconds.', labels: ['type'] },
  'database.{type}.NewUser': { help: 'The same by the type of database, in milliseconds.', labels: ['type'] },
  'database.{type}.UpdateUser': { help: 'The same by the type of database, in milliseconds.', labels: ['type'] },
  'database.{type}.DeleteUser': { help: 'The same by the type of database, in milliseconds.', labels: ['type'] },
  'database.{type}.Close': { help: 'The same by the type of database, in milliseconds.', labels: ['type'] },
  'expire.fetch-lease-times': { help: 'Looking up a lease for a client, in milliseconds.' },
  'expire.register': { help: 'Granting a lease, in milliseconds.' },
  'expire.renew': { help: 'Renewing a lease, in milliseconds.' },
  'expire.revoke': { help: 'Revoking a lease, in milliseconds.' },
  'expire.revoke-force': { help: 'Revoking the leases below a prefix by force, in milliseconds.' },
  'policy.get_policy': { help: 'Reading a policy, in milliseconds.' },
  'policy.set_policy': { help: 'Writing a policy, in milliseconds.' },
  'raft.boltdb.storeLogs': { help: 'Syncing a group of entries to the disk of this node, in milliseconds.' },
  'raft.commitTime': { help: 'Until a majority has a group of new entries, in milliseconds; on the active node.' },
  'raft.fsm.apply': { help: 'Letting a group of committed entries take effect, in milliseconds.' },
  'raft.leader.dispatchLog': { help: 'Syncing a group of new entries to the disk of the leader, in milliseconds.' },
  'raft.leader.lastContact': { help: 'How long ago the leader heard from each follower, in milliseconds.' },
  'rollback.attempt.{mount}': {
    help: 'The periodic work of a mount that has some, in milliseconds; on the active node.',
    labels: ['mount'],
  },
  'runtime.gc_pause_ns': { help: 'Collecting garbage, in nanoseconds.' },
  'seal.encrypt.time': { help: 'Encrypting a key by a key service, in milliseconds.' },
  'seal.decrypt.time': { help: 'Decrypting a key by a key service, in milliseconds.' },
  'secrets.pki.tidy.duration': { help: 'A run of tidy in a PKI mount, with its pauses, in milliseconds.' },
  'token.create': { help: 'Making a token, in milliseconds.' },
  'token.store': { help: 'Writing a record of a token, in milliseconds.' },
  'token.lookup': { help: 'Finding a token, in milliseconds.' },
  'token.revoke': { help: 'Revoking a token, in milliseconds.' },
} as const satisfies Record<string, MetricDeclaration>;

export type GaugeName = keyof typeof GAUGES;
export type CounterName = keyof typeof COUNTERS;
export type SummaryName = keyof typeof SUMMARIES;

/** The labels of a metric, all of them; no argument for one that has none. */
type LabelsOf<D> = D extends { readonly labels: readonly (infer L extends string)[] }
  ? readonly [labels: Readonly<Record<L, string>>]
  : readonly [];
export type GaugeLabels<N extends GaugeName> = LabelsOf<(typeof GAUGES)[N]>;
export type CounterLabels<N extends CounterName> = LabelsOf<(typeof COUNTERS)[N]>;
export type SummaryLabels<N extends SummaryName> = LabelsOf<(typeof SUMMARIES)[N]>;
