import { returns, schema } from '@coffer/sdk';

const lagShape = {
  last_remote_wal: schema.int('The last WAL number that the secondary has.').optional(),
  lag_seconds: schema.float('How far it is behind.').optional(),
  lag_known: schema.bool('Whether the lag could be measured.').optional(),
  max_staleness: schema.float('Seconds of lag up to which a performance secondary serves.').optional(),
};

export const peerShape = {
  node_id: schema.string('ID of the site.'),
  api_address: schema.string('Its API address.'),
  cluster_address: schema.string('Its cluster address.'),
  connection_status: schema.string('`connected` or `disconnected`.'),
  last_heartbeat: schema.string('Time of its last heartbeat; empty for none.'),
  last_heartbeat_duration_ms: schema.string('Round-trip time.'),
  clock_skew_ms: schema.string('Offset of its clock.'),
  replication_primary_canary_age_ms: schema.string('The lag.'),
  ...lagShape,
  lag_bytes: schema.int('Bytes that the secondary lacks.').optional(),
};

export const statusShape = {
  mode: schema.enum('Role of this cluster, which determines the other fields.', ['disabled', 'primary', 'secondary']),
  cluster_id: schema.string('ID of the replication set.').optional(),
  site_id: schema.string('ID of this site.').optional(),
  generation: schema.int('Increases with each promotion.').optional(),
  conflicting_primaries: schema.strings('Other sites that act as the primary.').optional(),
  corrupted_merkle_tree: schema.bool('Whether the last comparison found a difference.').optional(),
  merkle_root: schema.string('Hash of the last comparison.').optional(),
  last_wal: schema.int('The last WAL number of this site.').optional(),
  primary_cluster_addr: schema.string('The address that this site advertises.').optional(),
  wait: schema.string('Which writes wait for a secondary.').optional(),
  strict: schema.bool('Whether they fail without one.').optional(),
  require_confirmation: schema.string('When a primary serves no clients while a secondary is silent.').optional(),
  state: schema.string('State of replication.').optional(),
  paused: schema.string('Why external effects are paused; empty if they are not.').optional(),
  paused_by: schema.string('While paused, the condition: restore-hold, dr-drill or primary-unconfirmed.').optional(),
  unconfirmed_by: schema.strings('Silent secondaries, which may have replaced this primary.').optional(),
  awaits_confirmation: schema.bool('Whether it serves no clients until they respond.').optional(),
  unfenced_primaries: schema.strings('Former primaries that may still serve clients.').optional(),
  last_dr_wal: schema.int('The highest WAL number among the secondaries.').optional(),
  known_secondaries: schema.strings('IDs of the secondaries.').optional(),
  secondaries: schema.array('The secondaries.', peerShape).optional(),
  spool_bytes: schema.int('Size of the log kept for them.').optional(),
  spool_limit_bytes: schema.int('Its limit.').optional(),
  secondary_id: schema.string('ID of this secondary.').optional(),
  connection_state: schema.string('State of its connection.').optional(),
  ...lagShape,
  known_primary_cluster_addrs: schema.strings('Cluster addresses of the primary.').optional(),
  primaries: schema.array('The primary.', peerShape).optional(),
  last_error: schema.string('Why the connection last failed.').optional(),
  ready_to_promote: schema.bool('Whether this secondary could serve as the primary.').optional(),
  not_ready_reasons: schema.strings('Why it could not.').optional(),
  demoted: schema.bool('Whether it is a demoted primary.').optional(),
  primary_demoted: schema.bool('Whether it has the last write of a demoted primary.').optional(),
  fenced: schema.bool('Whether it is a fenced primary.').optional(),
  diverged: schema.bool('Whether it has writes that the primary lacks.').optional(),
  has_lost_writes: schema.bool('Whether it has a report of lost writes.').optional(),
  serving: schema.bool('Whether this performance secondary serves clients.').optional(),
  not_serving_reason: schema.string('Why it does not.').optional(),
  staleness_seconds: schema.float('Age of its data.').nullable().optional(),
};

export const statusResponse = returns.data(statusShape);

export const allStatusResponse = returns.data({
  mode: schema.string('`disabled` without any replication.').optional(),
  dr: schema.object('Disaster recovery replication.', statusShape).optional(),
  performance: schema.object('Performance replication.', statusShape).optional(),
});

export const demotionResponse = returns.data({
  last_wal: schema.int('The last WAL number.'),
  handed_over: schema.bool('Whether a secondary has it.'),
  acknowledged_by: schema.strings('The secondaries that have it.'),
});

export const promotionResponse = returns.data({
  lossless: schema.bool('Whether it is certain that no write was lost.'),
  data_loss: schema.string('Whether writes were lost.'),
  last_remote_wal: schema.int('The last WAL number received.'),
  last_remote_time: schema.string('Time up to which the copy is complete (RFC 3339).'),
  data_age_seconds: schema.float('Age of the copy.'),
  data_age_known: schema.bool('Whether that time and age are known.'),
  generation: schema.int('The new generation.'),
});

export const publicKeyResponse = returns.data({
  secondary_public_key: schema.string('The key for which to encrypt an activation token.'),
});

export const checkResponse = returns.data({
  merkle_root: schema.string('Hash of the copy.'),
  wal: schema.int('The WAL number at which it was compared.'),
  corrupted_merkle_tree: schema.bool('Whether it differs from that of the primary.'),
});
