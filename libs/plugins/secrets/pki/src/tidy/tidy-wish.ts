import { formatDuration, parseDurationSeconds } from '@coffer/kernel';
import { badRequest, field } from '@coffer/sdk';
import type { TidyWish } from './tidy.ts';

const ONE_CLUSTER = { noEffect: 'there is no replication between clusters' };

/** Of `tidy` and `config/auto-tidy`. Those without effect are stored and shown, too: Terraform compares them. */
export const wishFields = {
  tidy_revocation_list: field.bool('Deprecated alias of tidy_revoked_certs.', { newerName: 'tidy_revoked_certs' }),
  tidy_cert_store: field.bool('Removes expired certificates.'),
  tidy_revoked_certs: field.bool('Removes revoked certificates that have expired.'),
  tidy_expired_issuers: field.bool('Removes expired issuers, except the default.'),
  tidy_acme: field.bool('Removes unused ACME orders and accounts.'),
  tidy_cert_metadata: field.bool('Removes the metadata of expired certificates.'),
  safety_buffer: field.duration('How long a certificate is kept after it expires.', {
    newerName: 'revoked_safety_buffer',
  }),
  revoked_safety_buffer: field.duration('How long a revoked certificate is kept after it expires.'),
  issuer_safety_buffer: field.duration('How long an issuer is kept after it expires.'),
  acme_account_safety_buffer: field.duration('How long unused ACME accounts and EAB keys are kept.'),
  page_size: field.int('Number of records to process between pauses.'),
  pause_duration: field.string('How long to wait between pages.'),
  tidy_revoked_cert_issuer_associations: field.bool('Repairs the links from revoked certificates to their issuers.', {
    noEffect: 'a revocation stays with its CA, also when the issuer is deleted and imported again',
  }),
  tidy_move_legacy_ca_bundle: field.bool('Moves the CA bundle of Vault before 1.11 aside.', {
    noEffect: 'there is no legacy CA bundle',
  }),
  tidy_cmpv2_nonce_store: field.bool('Removes expired nonces of CMPv2.', { noEffect: 'CMPv2 is not supported' }),
  tidy_revocation_queue: field.bool('Removes stale cross-cluster revocation requests.', ONE_CLUSTER),
  tidy_cross_cluster_revoked_certs: field.bool('Removes expired revocations of other clusters.', ONE_CLUSTER),
  revocation_queue_safety_buffer: field.duration('How long tidy_revocation_queue keeps requests.'),
};

/** The defaults. Stored records may lack some members. */
export const USUAL: Required<TidyWish> = {
  tidy_cert_store: false,
  tidy_revoked_certs: false,
  tidy_expired_issuers: false,
  tidy_acme: false,
  tidy_cert_metadata: false,
  safety_buffer: 259_200,
  revoked_safety_buffer: 259_200,
  issuer_safety_buffer: 31_536_000,
  acme_account_safety_buffer: 2_592_000,
  page_size: 1000,
  pause_duration: '0s',
  tidy_revoked_cert_issuer_associations: false,
  tidy_move_legacy_ca_bundle: false,
  tidy_cmpv2_nonce_store: false,
  tidy_revocation_queue: false,
  tidy_cross_cluster_revoked_certs: false,
  revocation_queue_safety_buffer: 172_800,
};

const POSITIVE = [
  'safety_buffer',
  'issuer_safety_buffer',
  'acme_account_safety_buffer',
  'revoked_safety_buffer',
  'revocation_queue_safety_buffer',
  'page_size',
] as const;

/** Whether any `tidy_…` is on. */
export const hasTargets = (wish: TidyWish): boolean =>
  Object.entries(wish).some(([name, value]) => name.startsWith('tidy_') && value === true);

type Sent = { readonly [K in keyof TidyWish]?: TidyWish[K] | undefined } & {
  readonly tidy_revocation_list?: boolean | undefined;
};

/** @param start what is not sent stays as there. @throws RequestError */
export function wishOf(sent: Sent, start: Required<TidyWish>): Required<TidyWish> {
  const given = Object.fromEntries(
    Object.keys(USUAL).flatMap((name) => {
      const value = sent[name as keyof TidyWish];
      return value === undefined ? [] : [[name, value]];
    }),
  );
  // It follows the other buffer until it is given a value of its own.
  const followed = start.revoked_safety_buffer === start.safety_buffer ? sent.safety_buffer : undefined;
  const revoked = sent.revoked_safety_buffer ?? followed ?? start.revoked_safety_buffer;
  const wish = {
    ...start,
    ...given,
    ...(sent.tidy_revocation_list ? { tidy_revoked_certs: true } : {}),
    revoked_safety_buffer: revoked,
  };
  for (const name of POSITIVE) if (wish[name] < 1) throw badRequest(`${name} must be greater than zero`);
  const pause = parseDurationSeconds(wish.pause_duration);
  if (pause === undefined)
    throw badRequest(`Error parsing pause_duration: time: invalid duration "${wish.pause_duration}"`);
  if (pause < 0) throw badRequest('received invalid, negative pause_duration');
  return { ...wish, pause_duration: Number.isInteger(pause) ? formatDuration(pause) : wish.pause_duration };
}
