/** A metric, by its name in the lists below. */
export interface MetricDeclaration {
  /** What it tells, with its unit: shown by Prometheus and in docs/reference/metrics.md. */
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
  'core.active': { help: '1 while this node is the active node.', ofCluster: true },
  'core.standby': { help: '1 while the node is an unsealed standby.', ofCluster: true },
  'core.clock_hold.remaining_seconds': {
    help: 'Time until cleanup resumes after a clock jump; 0 without a grace period.',
  },
  'core.conditions': {
    help: 'Conditions that this node detects. Those of the cluster and of namespaces are on the active node.',
    labels: ['code', 'severity', 'status'],
  },
  'core.in_flight_requests': { help: 'Requests in flight.', ofCluster: true },
  'core.locked_users': { help: 'Users locked out after failed logins.', ofCluster: true },
  'core.mount_table.num_entries': {
    help: 'Mounts in the loaded namespaces; on the active node.',
    labels: ['type', 'local'],
    ofCluster: true,
  },
  'core.mount_table.size': {
    help: 'Size of the mount table entries, in bytes; on the active node.',
    labels: ['type', 'local'],
    ofCluster: true,
  },
  'core.replication.dr.primary': { help: '1 on the nodes of a disaster recovery primary.', ofCluster: true },
  'core.replication.dr.secondary': { help: '1 on the nodes of a disaster recovery secondary.', ofCluster: true },
  'core.replication.performance.primary': { help: '1 on the nodes of a performance primary.', ofCluster: true },
  'core.replication.performance.secondary': { help: '1 on the nodes of a performance secondary.', ofCluster: true },
  'replication.wal.last_wal': { help: "The newest WAL number; on a replicating cluster's active node." },
  'replication.wal.last_dr_wal': { help: "The newest WAL number that a secondary has; on a primary's active node." },
  'replication.fsm.last_remote_wal': {
    help: "The WAL number that the copy has reached; on a secondary's active node.",
  },
  'replication.dr.connected': { help: '1 while another site is connected; on the active node.', labels: ['peer'] },
  'replication.dr.lag_seconds': {
    help: 'Time since the copy last had everything, in seconds; on the active node. It grows while the link is down.',
    labels: ['peer'],
  },
  'replication.dr.lag_bytes': {
    help: "Raft log that a secondary has yet to read, in bytes; on a primary's active node.",
    labels: ['peer'],
  },
  'replication.dr.spool_bytes': { help: "Raft log retained for secondaries, in bytes; on a primary's active node." },
  'replication.dr.spool_limit_bytes': { help: 'The spool size beyond which a secondary needs a snapshot, in bytes.' },
  'replication.dr.ready_to_promote': {
    help: "1 while the secondary is ready to be promoted; on a secondary's active node.",
  },
  'replication.dr.diverged': { help: '1 while a secondary has diverged or is fenced, and waits for an operator.' },
  'replication.dr.conflict': { help: '1 while an operator has to choose between this site and another primary.' },
  'replication.dr.corrupted': { help: '1 while the last hash comparison of the sites found a difference.' },
  'replication.dr.unconfirmed': { help: '1 on a primary that a silent secondary may have replaced.' },
  'replication.dr.awaits_confirmation': { help: '1 while an unconfirmed primary serves no clients.' },
  'replication.dr.paused': { help: '1 while background work waits: in a drill, or for a secondary after a restart.' },
  'managed_key.failing': { help: 'Managed keys of the root namespace that fail their test on this node of a cluster.' },
  'replication.performance.serving': { help: '1 while a performance secondary serves its copy; on the active node.' },
  'replication.performance.staleness_seconds': { help: 'The most that the copy of a performance secondary is behind.' },
  'replication.performance.max_staleness_seconds': { help: 'The staleness at which the secondary stops serving.' },
  'core.certificate.expiration_time_epoch': {
    help: 'Expiry of the TLS certificate of a listener, as Unix time in seconds.',
    labels: ['listener'],
  },
  'seal.unreachable.time': {
    help: 'How long the auto-unseal provider has been failing, in milliseconds; 0 while it is healthy.',
    labels: ['seal_wrapper_name'],
  },
  'seal.recovery_keys_missing': { help: '1 while an unsealed, self-initialized cluster has no recovery keys.' },
  'audit.devices': { help: 'Enabled audit devices.' },
  'audit.devices_failing': { help: 'Failing audit devices.' },
  'audit.disk_free_bytes': { help: 'Free space on the fullest disk of an audit device, in bytes.' },
  'events.subscriptions': { help: 'Event subscribers connected to this node.' },
  'events.webhooks_failing': { help: 'Webhooks whose last delivery failed; on the active node.' },
  'events.webhooks_waiting': { help: 'Events queued for webhooks; on the active node.' },
  'secrets_sync.pending': { help: 'Sync associations with a change that is not sent yet; on the active node.' },
  'secrets_sync.failing': { help: 'Sync associations whose last attempt failed; on the active node.' },
  'secrets_sync.paused': { help: '1 while secrets sync is disabled or waits to be resumed; on the active node.' },
  'barrier.undecryptable_records': { help: "Records that failed the leader's check after an upgrade or a restore." },
  'autosnapshots.schedules': { help: 'Automated snapshot schedules; on the active node.' },
  'autosnapshots.failing': { help: 'Snapshot schedules whose last run failed.' },
  'autosnapshots.resting': { help: 'Snapshot schedules paused after a restore.' },
  'raft.peers': { help: 'Raft peers in the cluster; on the active node.' },
  'raft.leader.oldestLogAge': {
    help: 'Time since this node first saw the oldest Raft log entry, in milliseconds; on the active node.',
  },
  'autopilot.healthy': { help: '1 while all nodes are healthy; on the active node.' },
  'autopilot.failure_tolerance': { help: 'Voters that can fail at once without loss of quorum; on the active node.' },
  'autopilot.optimistic_failure_tolerance': {
    help: 'Nodes that can fail one after another while non-voters are promoted; on the active node.',
  },
  'autopilot.node.healthy': { help: '1 while the node is healthy; on the active node.', labels: ['node_id'] },
  'autopilot.node.digest_differs': {
    help: "1 while the node's data differs from that of most members; on the active node.",
    labels: ['node_id'],
  },
  'autopilot.node.digest_unknown': {
    help: "1 while the node's data cannot be compared; on the active node.",
    labels: ['node_id'],
  },
  'raft_storage.stats.applied_index': {
    help: 'Index of the last applied Raft log entry.',
    labels: ['peer_id'],
    ofCluster: true,
  },
  'raft_storage.stats.commit_index': {
    help: 'Index of the last Raft log entry known to be committed.',
    labels: ['peer_id'],
    ofCluster: true,
  },
  'raft_storage.stats.fsm_pending': {
    help: 'Committed Raft log entries that are not yet applied.',
    labels: ['peer_id'],
    ofCluster: true,
  },
  'raft_storage.stats.term': { help: 'Current Raft term.', labels: ['peer_id'], ofCluster: true },
  'raft_storage.follower.applied_index_delta': {
    help: 'Raft log entries by which a follower lags; on the active node.',
    labels: ['peer_id'],
  },
  'raft_storage.follower.last_heartbeat_ms': {
    help: 'Time since the last contact with a follower, in milliseconds; on the active node.',
    labels: ['peer_id'],
  },
  'raft_storage.bolt.write.count': { help: 'Synced disk writes since startup.', labels: ['database'], ofCluster: true },
  'raft_storage.bolt.page.bytes_allocated': {
    help: 'Size of the database on disk, in bytes.',
    labels: ['database'],
    ofCluster: true,
  },
  'raft_storage.bolt.freelist.free_pages': {
    help: 'Free 4 KiB pages on the file system of the database.',
    labels: ['database'],
    ofCluster: true,
  },
  'raft_storage.log.entries': { help: 'Entries in the Raft log.' },
  'raft_storage.log.bytes': { help: 'Size of the Raft log, in bytes.' },
  'raft_storage.state.bytes': { help: 'Size of the stored data on disk, in bytes.' },
  'raft_storage.disk.bytes': { help: 'Size of the storage directory, in bytes.' },
  'raft_storage.disk.free_bytes': { help: 'Free space on the storage volume, in bytes.' },
  'raft_storage.disk.reserve_bytes': { help: 'Free space that growth must leave (min_free_space), in bytes.' },
  'raft_storage.disk.nearly_full': {
    help: "1 while this node's disk, or on the active node a voter's, is in reserve.",
  },
  'raft_storage.disk.ok': { help: '1 while the storage disk is healthy.' },
  'raft_storage.disk.damaged': { help: '1 while data on the storage disk is corrupt.' },
  'raft_storage.scrub.age_seconds': { help: 'Time since all data of the node last verified, in seconds.' },
  'raft_storage.fsync.last_ms': { help: 'Duration of the last synced write, in milliseconds.' },
  'raft_storage.fsync.max_ms': { help: 'Longest duration of a synced write, in milliseconds.' },
  'raft_storage.fsync.running_ms': { help: 'How long the current disk write has been running, in milliseconds.' },
  'raft_storage.clock.skew_ms': { help: 'Clock skew against the other nodes, in milliseconds; positive if ahead.' },
  'raft_storage.writes.queued': { help: 'Writes queued for Raft.' },
  'raft_storage.writes.pending': { help: 'Writes that are being committed.' },
  'storage.clock_skew_ms': {
    help: 'Clock skew against the database and other nodes, in milliseconds; positive if ahead.',
  },
  'storage.silent_ms': { help: 'Time since the last response of the database, in milliseconds.' },
  'storage.answer_ms': { help: 'Latency of the last response of the database, in milliseconds.' },
  'storage.writes_refused': { help: '1 while the database rejects all writes; on the active node.' },
  'encryption_key.creation_time_epoch': {
    help: 'When the key version of the last counted encryption was created, in Unix seconds.',
    labels: ['path', 'mount_accessor'],
  },
  'expire.num_leases': { help: 'Leases of secrets and tokens; on the active node.' },
  'expire.num_irrevocable_leases': { help: 'Leases that could not be revoked; on the active node.' },
  'mounts.import_held': { help: 'Imported mounts that are staged until the cut-over; on the active node.' },
  'mounts.tasks_failing': {
    help: 'Rotations and other tasks of mounts whose last attempt has failed; on the active node.',
  },
  'expire.leases.by_expiration': {
    help: 'Leases by the hour in which they expire; on the active node.',
    labels: ['expiring'],
    ofCluster: true,
  },
  'quota.tenant.limit': {
    help: 'Limit of a tenant quota; on the active node.',
    labels: ['namespace', 'resource'],
    ofCluster: true,
  },
  'quota.tenant.usage': {
    help: 'Usage of a tenant quota, once it is counted; on the active node.',
    labels: ['namespace', 'resource'],
    ofCluster: true,
  },
  'token.count': { help: 'Service tokens; on the active node.', labels: ['namespace'], ofCluster: true },
  'token.count.by_auth': {
    help: 'Service tokens by auth method; on the active node.',
    labels: ['namespace', 'auth_method'],
    ofCluster: true,
  },
  'token.count.by_policy': {
    help: 'Service tokens by policy; on the active node.',
    labels: ['namespace', 'policy'],
    ofCluster: true,
  },
  'token.count.by_ttl': {
    help: 'Service tokens by creation TTL; on the active node.',
    labels: ['namespace', 'creation_ttl'],
    ofCluster: true,
  },
  'identity.num_entities': { help: 'Entities in the loaded namespaces; on the active node.' },
  'identity.entity.count': { help: 'Entities; on the active node.', labels: ['namespace'], ofCluster: true },
  'identity.entity.alias.count': {
    help: 'Entity aliases by auth method; on the active node, updated at most once a minute.',
    labels: ['namespace', 'auth_method', 'mount_point'],
    ofCluster: true,
  },
  'secret.kv.count': {
    help: 'Secrets in a KV mount; on the active node, updated at most once a minute.',
    labels: ['namespace', 'mount_point'],
    ofCluster: true,
  },
  'secret.kv.expiry': {
    help: 'KV secrets with an expiry date, by state: valid, expiring, expired or unreadable; on the active node.',
    labels: ['namespace', 'mount_point', 'state'],
    ofCluster: true,
  },
  'identity.scim.token_expiration_time_epoch': {
    help: 'Expiry of the last token of a SCIM client, as Unix time in seconds, or 0; on the active node.',
    labels: ['namespace', 'client'],
  },
  'secrets.pki.tidy.start_time_epoch': { help: 'Start of the running PKI tidy, as Unix time in seconds, or 0.' },
  'secrets.pki.tidy.cert_store_current_entry': { help: 'Certificates that the running PKI tidy has checked.' },
  'secrets.pki.tidy.revoked_cert_current_entry': {
    help: 'Revoked certificates that the running PKI tidy has checked.',
  },
  'secrets.pki.tidy.cert_store_total_entries': { help: 'Certificates found by the last complete PKI tidy.' },
  'secrets.pki.tidy.cert_store_total_entries_remaining': { help: 'Certificates left by the last complete PKI tidy.' },
  'secrets.pki.tidy.revoked_cert_total_entries': { help: 'Revoked certificates found by the last complete PKI tidy.' },
  'secrets.pki.tidy.revoked_cert_total_entries_remaining': {
    help: 'Revoked certificates left by the last complete PKI tidy.',
  },
  'secrets.pki.{backend}.total_certificates_stored': {
    help: 'Certificates stored in the PKI mount with this UUID, if its config/auto-tidy publishes counts.',
    labels: ['backend'],
  },
  'secrets.pki.{backend}.total_revoked_certificates_stored': {
    help: 'Revoked certificates stored in the PKI mount with this UUID.',
    labels: ['backend'],
  },
  'runtime.info': {
    help: 'Always 1. The labels are the Node.js and OpenSSL versions.',
    labels: ['node_version', 'openssl_version'],
  },
  'runtime.alloc_bytes': { help: 'Heap in use, in bytes.' },
  'runtime.sys_bytes': { help: 'Resident memory, in bytes.' },
  'runtime.num_goroutines': { help: 'Active event loop resources: sockets, timers and pending operations.' },
  'runtime.total_gc_runs': { help: 'Garbage collections since startup.' },
  'runtime.total_gc_pause_ns': { help: 'Total garbage collection pause time, in nanoseconds.' },
  'runtime.event_loop_utilization': { help: 'Fraction of time that the main thread is busy, from 0 to 1.' },
  'runtime.uptime_seconds': { help: 'Process uptime, in seconds.' },
  process_resident_memory_bytes: { help: 'Resident memory, in bytes.', isBare: true },
  process_open_fds: { help: 'Open file descriptors.', isBare: true },
  process_max_fds: { help: 'Limit on open file descriptors.', isBare: true },
  process_start_time_seconds: { help: 'Process start time, as Unix time in seconds.', isBare: true },
} as const satisfies Record<string, MetricDeclaration>;

/** Counts since the start of the process. All without labels are there from the start, at 0. */
export const COUNTERS = {
  'secrets_sync.operations': {
    help: 'Writes and deletions at sync destinations.',
    labels: ['type', 'operation', 'result'],
  },
  'secrets_sync.drift': { help: 'Synced secrets that were changed or deleted at the destination.', labels: ['type'] },
  'core.response_status_code': { help: 'Responses by HTTP status code.', labels: ['code', 'type'] },
  'replication.dr.unconfirmed_writes': { help: 'Writes that were to wait for a secondary, and that none confirmed.' },
  'replication.performance.forwarded': { help: 'Requests that this secondary had the primary serve.' },
  'replication.performance.unconfirmed_writes': { help: 'Changes of access that a serving secondary did not confirm.' },
  'replication.dr.snapshots': { help: 'Snapshots of the primary that this secondary installed.' },
  'core.reader_answers': { help: 'Deprecated: always 0.' },
  'core.drafted_writes': { help: 'Deprecated: always 0.' },
  'audit.log_request_failure': { help: 'Requests that no audit device recorded.' },
  'audit.log_response_failure': { help: 'Responses that no audit device recorded.' },
  'audit.log_failure': { help: 'Audit entries that no device recorded.' },
  'audit.entries_missed': { help: 'Audit entries that a device missed, summed over all devices.' },
  'audit.fallback.miss': { help: 'Audit entries dropped because they matched no filter.' },
  'audit.fallback.success': { help: 'Audit entries written to the fallback device.' },
  'audit.{device}.log_request_failure': {
    help: 'Requests that the audit device failed to record.',
    labels: ['device'],
  },
  'audit.{device}.log_response_failure': {
    help: 'Responses that the audit device failed to record.',
    labels: ['device'],
  },
  'cache.hit': { help: 'Reads served from the cache of decrypted entries.' },
  'cache.miss': { help: 'Reads that missed the cache and went to storage.' },
  'cache.write': { help: 'Entries added to the cache.' },
  'database.Initialize.error': { help: 'Failed connection checks of the database secrets engine.' },
  'database.NewUser.error': { help: 'Failures to create a database user.' },
  'database.UpdateUser.error': { help: 'Failures to update the password or expiry of a database user.' },
  'database.DeleteUser.error': { help: 'Failures to delete a database user.' },
  'database.{type}.Initialize.error': { help: 'Failed connection checks, by database type.', labels: ['type'] },
  'database.{type}.NewUser.error': { help: 'Failures to create a user, by database type.', labels: ['type'] },
  'database.{type}.UpdateUser.error': { help: 'Failures to update a user, by database type.', labels: ['type'] },
  'database.{type}.DeleteUser.error': { help: 'Failures to delete a user, by database type.', labels: ['type'] },
  'encryption_key.encryptions': {
    help: 'Batch tokens, and encryptions by a transit key in steps of 4,096.',
    labels: ['path', 'mount_accessor'],
  },
  'expire.lease_expiration': { help: 'Expired leases that were revoked.' },
  'expire.lease_expiration.error': { help: 'Failed attempts to revoke an expired lease.' },
  'identity.entity.creation': { help: 'Entities created.' },
  'quota.lease_count.violation': { help: 'Leases rejected by a lease count quota.', labels: ['name'] },
  'quota.rate_limit.violation': { help: 'Requests rejected by a rate limit quota.', labels: ['name'] },
  'quota.tenant.violation': { help: 'Requests rejected by a tenant quota.', labels: ['namespace', 'resource'] },
  'raft.apply': { help: 'Raft log entries written by this node as the leader.' },
  'raft.state.leader': { help: 'Times that this node became the leader.' },
  'raft.state.candidate': { help: 'Times that this node became a candidate.' },
  'raft.state.follower': { help: 'Times that this node became a follower.' },
  'raft_storage.disk.rejected_writes': { help: 'Writes rejected because a disk is nearly full.' },
  'raft_storage.disk.lost_files': { help: 'Database files that were deleted or changed, and that the node rewrote.' },
  'raft.snapshots.sent': { help: 'Raft snapshots sent to followers.' },
  'raft.snapshots.installed': { help: 'Raft snapshots installed from the leader.' },
  'raft_storage.bolt.write.time': {
    help: 'Total duration of synced disk writes, in milliseconds.',
    labels: ['database'],
    ofCluster: true,
  },
  'pkcs11.process.restart': {
    help: 'Restarts of the process of a PKCS#11 library after a crash, a timeout or an error.',
    labels: ['used_by'],
  },
  'managed_key.sign': { help: 'Sign calls to the providers of managed keys.', labels: ['type'] },
  'managed_key.sign.error': { help: 'Failed sign calls to the providers of managed keys.', labels: ['type'] },
  'seal.encrypt': { help: 'Encrypt calls to the auto-unseal provider.' },
  'seal.encrypt.error': { help: 'Failed encrypt calls to the auto-unseal provider.' },
  'seal.decrypt': { help: 'Decrypt calls to the auto-unseal provider.' },
  'seal.decrypt.error': { help: 'Failed decrypt calls to the auto-unseal provider.' },
  'secret.lease.creation': {
    help: 'Secret leases created.',
    labels: ['namespace', 'secret_engine', 'mount_point', 'creation_ttl'],
    ofCluster: true,
  },
  'secrets.pki.tidy.success': { help: 'Completed PKI tidy runs.' },
  'secrets.pki.tidy.failure': { help: 'Failed PKI tidy runs; they are retried.' },
  'secrets.pki.tidy.cert_store_deleted_count': { help: 'Certificates deleted by PKI tidy, not counting revoked ones.' },
  'secrets.pki.tidy.revoked_cert_deleted_count': { help: 'Revoked certificates deleted by PKI tidy.' },
  'token.creation': {
    help: 'Tokens created.',
    labels: ['namespace', 'auth_method', 'mount_point', 'creation_ttl', 'token_type'],
    ofCluster: true,
  },
  'runtime.event_loop_stalls': { help: 'Event loop delays of 500 ms or more.' },
  process_cpu_seconds_total: { help: 'CPU time used, in seconds.', isBare: true },
} as const satisfies Record<string, MetricDeclaration>;

/** How long things take, in milliseconds, with quantiles of the last one to two minutes. */
export const SUMMARIES = {
  'core.handle_request': { help: 'Time to handle a request other than a login, in milliseconds.', hasHistogram: true },
  'core.handle_login_request': { help: 'Time to handle a login, in milliseconds.', hasHistogram: true },
  'core.fetch_acl_and_token': { help: 'Time to look up the token and policies of a request, in milliseconds.' },
  'core.check_token': { help: 'Time to authorize a request, in milliseconds.' },
  'core.leadership_lost': { help: 'How long the node was active before it lost leadership, in milliseconds.' },
  'core.leadership_setup_failed': { help: 'Duration of failed attempts to become the active node, in milliseconds.' },
  'core.step_down': { help: 'Time to step down on request, in milliseconds.' },
  'core.unseal': { help: 'Time to process a key share, with unsealing if it was the last, in milliseconds.' },
  'core.post_unseal': { help: 'Time to start services after unsealing, in milliseconds.' },
  'core.seal': { help: 'Time to seal the node, in milliseconds.' },
  'route.{operation}.{mount}': {
    help: 'Time to handle a request to a mount, in milliseconds.',
    labels: ['operation', 'mount'],
  },
  'audit.log_request': { help: 'Time to audit a request, in milliseconds.' },
  'audit.log_response': { help: 'Time to audit a response, in milliseconds.' },
  'audit.{device}.log_request': {
    help: 'Time for the audit device to record a request, in milliseconds.',
    labels: ['device'],
  },
  'audit.{device}.log_response': {
    help: 'Time for the audit device to record a response, in milliseconds.',
    labels: ['device'],
  },
  'barrier.get': { help: 'Time to read and decrypt an uncached entry, in milliseconds.' },
  'barrier.put': { help: 'Time to write an entry, in milliseconds: the duration of its whole batch.' },
  'barrier.delete': { help: 'Time to delete an entry, in milliseconds: the duration of its whole batch.' },
  'barrier.list': { help: 'Time to list entries, in milliseconds.' },
  '{storage}.get': { help: 'Time to read an entry from the storage backend, in milliseconds.', labels: ['storage'] },
  '{storage}.put': {
    help: 'Time to write an entry to the storage backend, with its group commit, in milliseconds.',
    labels: ['storage'],
  },
  '{storage}.delete': {
    help: 'Time to delete an entry in the storage backend, with its group commit, in milliseconds.',
    labels: ['storage'],
  },
  '{storage}.list': { help: 'Time to list entries in the storage backend, in milliseconds.', labels: ['storage'] },
  'database.Initialize': { help: 'Time to check a connection of the database secrets engine, in milliseconds.' },
  'database.NewUser': { help: 'Time to create a database user, in milliseconds.' },
  'database.UpdateUser': { help: 'Time to update the password or expiry of a database user, in milliseconds.' },
  'database.DeleteUser': { help: 'Time to delete a database user, in milliseconds.' },
  'database.Close': {
    help: 'Time to release the connections to a database, without waiting for them, in milliseconds.',
  },
  'database.{type}.Initialize': {
    help: 'Time to check a connection, by database type, in milliseconds.',
    labels: ['type'],
  },
  'database.{type}.NewUser': { help: 'Time to create a user, by database type, in milliseconds.', labels: ['type'] },
  'database.{type}.UpdateUser': { help: 'Time to update a user, by database type, in milliseconds.', labels: ['type'] },
  'database.{type}.DeleteUser': { help: 'Time to delete a user, by database type, in milliseconds.', labels: ['type'] },
  'database.{type}.Close': {
    help: 'Time to release connections, by database type, in milliseconds.',
    labels: ['type'],
  },
  'expire.fetch-lease-times': { help: 'Time to look up a lease, in milliseconds.' },
  'expire.register': { help: 'Time to create a lease, in milliseconds.' },
  'expire.renew': { help: 'Time to renew a lease, in milliseconds.' },
  'expire.revoke': { help: 'Time to revoke a lease, in milliseconds.' },
  'expire.revoke-force': { help: 'Time to force-revoke the leases under a prefix, in milliseconds.' },
  'policy.get_policy': { help: 'Time to read a policy, in milliseconds.' },
  'policy.set_policy': { help: 'Time to write a policy, in milliseconds.' },
  'raft.boltdb.storeLogs': { help: 'Time to sync a batch of Raft log entries to disk, in milliseconds.' },
  'raft.commitTime': { help: 'Time to commit a batch of entries on a quorum, in milliseconds; on the active node.' },
  'raft.fsm.apply': { help: 'Time to apply a batch of committed entries, in milliseconds.' },
  'raft.leader.dispatchLog': { help: 'Time for the leader to sync a batch of new entries to disk, in milliseconds.' },
  'raft.leader.lastContact': { help: 'Time since the leader last heard from each follower, in milliseconds.' },
  'rollback.attempt.{mount}': {
    help: 'Duration of the periodic tasks of a mount, in milliseconds; on the active node.',
    labels: ['mount'],
  },
  'runtime.event_loop_delay': { help: 'Event loop delay, sampled ten times a second, in milliseconds.' },
  'runtime.gc_pause_ns': { help: 'Duration of a garbage collection pause, in nanoseconds.' },
  'seal.encrypt.time': { help: 'Duration of an encrypt call to the auto-unseal provider, in milliseconds.' },
  'seal.decrypt.time': { help: 'Duration of a decrypt call to the auto-unseal provider, in milliseconds.' },
  'secrets.pki.tidy.duration': { help: 'Duration of a PKI tidy run, including its pauses, in milliseconds.' },
  'token.create': { help: 'Time to create a token, in milliseconds.' },
  'token.store': { help: 'Time to store a token, in milliseconds.' },
  'token.lookup': { help: 'Time to look up a token, in milliseconds.' },
  'token.revoke': { help: 'Time to revoke a token, in milliseconds.' },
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
