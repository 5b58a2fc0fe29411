import { returns, schema } from '@coffer/sdk';
import { wishFields } from './tidy-wish.ts';

/** The settings of the last run; null before the first. */
const settings = Object.fromEntries(
  Object.entries(schema.fields(wishFields)).map(([name, value]) => [name, value.nullable()]),
);

export const statusResponse = returns.data({
  ...settings,
  state: schema.string('State of the last run; `Inactive` before the first.'),
  time_started: schema.string('When it started (RFC 3339).').nullable(),
  time_finished: schema.string('When it finished (RFC 3339).').nullable(),
  last_auto_tidy_finished: schema.string('The same, or when the mount was loaded.').nullable(),
  cert_store_deleted_count: schema.int('Certificates removed.').nullable(),
  revoked_cert_deleted_count: schema.int('Revocations removed.').nullable(),
  cert_metadata_deleted_count: schema.int('Metadata entries removed.').nullable(),
  total_acme_account_count: schema.int('ACME accounts examined.').nullable(),
  acme_account_deleted_count: schema.int('ACME accounts removed.').nullable(),
  acme_account_revoked_count: schema.int('ACME accounts revoked.').nullable(),
  acme_orders_deleted_count: schema.int('ACME orders removed.').nullable(),
  current_cert_store_count: schema.int('Stored certificates, if they are counted.').nullable(),
  current_revoked_cert_count: schema.int('Revoked certificates, if they are counted.').nullable(),
  internal_backend_uuid: schema.string('UUID of the mount.'),
  error: schema.string('Always null.').nullable(),
  message: schema.string('What the run kept because of a clock jump or an outage.').nullable(),
  tidy_invalid_certs: schema.bool('False after a run.').nullable().optional(),
  missing_issuer_cert_count: schema.int('0 after a run.').nullable().optional(),
  cmpv2_nonce_deleted_count: schema.int('0 after a run.').nullable().optional(),
  cross_revoked_cert_deleted_count: schema.int('0 after a run.').nullable().optional(),
  revocation_queue_deleted_count: schema.int('0 after a run.').nullable().optional(),
});
