import { returns, schema } from '@coffer/sdk';

export const serverShape = {
  id: schema.string('ID of the node.'),
  name: schema.string('The same as `id`.'),
  address: schema.string('Its cluster address.'),
  healthy: schema.bool('Whether it is in contact, up to date and undamaged.'),
  last_contact: schema.string('Time since its last contact, as a duration.'),
  last_index: schema.int('Its last Raft index.'),
  last_term: schema.int('Its last Raft term.'),
  node_status: schema.string('`alive` or `left`.'),
  node_type: schema.string('Its role in autopilot.'),
  redundancy_zone: schema.string('Its redundancy zone.').optional(),
  stable_since: schema.string('When its health last changed (RFC 3339).'),
  status: schema.string('`leader`, `voter` or `non-voter`.'),
  storage_integrity: schema.string('`intact`, `damaged`, `differs`, `undecided` or `unknown`.').optional(),
  version: schema.string('Its version.'),
  upgrade_version: schema.string('Its version for automated upgrades.'),
};

export const stateResponse = returns.data({
  healthy: schema.bool('Whether all nodes are healthy.'),
  leader: schema.string('ID of the leader.'),
  failure_tolerance: schema.int('Number of voters that may fail at once.'),
  optimistic_failure_tolerance: schema.int('Number of nodes that may fail one after another.'),
  voters: schema.strings('IDs of the voters.'),
  non_voters: schema.strings('IDs of the non-voters.').optional(),
  servers: schema.record('The nodes, by ID.', serverShape),
  redundancy_zones: schema.map('Servers, voters and failure tolerance, by zone.').optional(),
  upgrade_info: schema.map('Status and target version of an automated upgrade, and the nodes by version.').optional(),
});

export const snapshotStatusResponse = returns.data({
  consecutive_errors: schema.int('Failures since the last success.'),
  last_snapshot_start: schema.string('When the last snapshot started (RFC 3339).').nullable(),
  last_snapshot_end: schema.string('When it ended (RFC 3339).').nullable(),
  last_snapshot_error: schema.string('Why it failed.'),
  last_snapshot_url: schema.string('Where it is stored.'),
  next_snapshot_start: schema.string('When the next one starts (RFC 3339).').nullable(),
  snapshot_start: schema.string('When the one in progress started (RFC 3339).').nullable(),
  snapshot_url: schema.string('Where that one will be stored.'),
});

export const raftConfigurationResponse = returns.data({
  config: schema.object('The Raft configuration.', {
    index: schema.int('Its index in the log.'),
    servers: schema.array('The members.', {
      node_id: schema.string('ID of the node.'),
      address: schema.string('Its cluster address.'),
      leader: schema.bool('Whether it is the leader.'),
      protocol_version: schema.string('Version of the Raft protocol.'),
      voter: schema.bool('Whether it votes.'),
    }),
  }),
});

export const decryptionCheckShape = {
  status: schema.string('`running`, `verified`, `incomplete`, `failed` or `unknown`.'),
  records: schema.int('Records of the last finished run.').optional(),
  failed: schema.int('Those that did not decrypt.').optional(),
  not_checked: schema.int('Those that were not checked.').optional(),
};

export const raftStatusResponse = returns.data({
  node_id: schema.string('ID of the node.'),
  disk: schema.string('State of its disk.'),
  disk_error: schema.string('What is wrong with it, or empty.'),
  disk_bytes: schema.int('Size of the storage directory.'),
  disk_free_bytes: schema.int('Free space on its file system.'),
  audit_disk_free_bytes: schema.int('Free space on the fullest disk of an audit device.').optional(),
  state_bytes: schema.int('Size of the state.'),
  log_entries: schema.int('Entries in the log.'),
  log_bytes: schema.int('Size of the log.'),
  log_first_index: schema.int('Its first index.'),
  log_last_index: schema.int('Its last index.'),
  commit_index: schema.int('Last committed index.'),
  applied_index: schema.int('Last applied index.'),
  digest: schema.string('Digest of the state.'),
  scrub_age_seconds: schema.int('Time since all data was last verified.'),
  term: schema.int('The current term.'),
  last_write_ms: schema.float('Duration of the last synced write.'),
  longest_write_ms: schema.float('That of the longest one since the start.'),
  decryption_check: schema
    .object('The check of all records after an upgrade or a restore.', decryptionCheckShape)
    .optional(),
});
