import { formatDuration, parseDurationSeconds } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { NO_COUNTS } from './acme/tidy-acme.ts';
import type { Pki } from './pki.ts';
import { autoTidy, begun, scheduleTidy, tidyStatus, tidying } from './tidy.ts';
import type { AutoTidy, TidyStatus, TidyWish } from './tidy.ts';

const wishFields = {
  tidy_revocation_list: field.bool('The former name of tidy_revoked_certs.', { newerName: 'tidy_revoked_certs' }),
  tidy_cert_store: field.bool('Removes certificates that have ended.'),
  tidy_revoked_certs: field.bool('Removes certificates that were taken back and have ended.'),
  tidy_expired_issuers: field.bool('Removes issuers that have ended, but for the default.'),
  tidy_acme: field.bool('Removes orders and accounts of ACME that nobody uses any more.'),
  tidy_cert_metadata: field.bool('Removes the metadata of certificates that have ended.'),
  safety_buffer: field.duration('How long after their end.', { newerName: 'revoked_safety_buffer' }),
  revoked_safety_buffer: field.duration('The same for what was taken back.'),
  issuer_safety_buffer: field.duration('The same for issuers.'),
  acme_account_safety_buffer: field.duration('The same for accounts of ACME, and their keys.'),
  page_size: field.int('How many records are looked at between two pauses.'),
  pause_duration: field.string('How long to wait between pages.'),
};

const USUAL: TidyWish = {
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
};

const POSITIVE = [
  'safety_buffer',
  'issuer_safety_buffer',
  'acme_account_safety_buffer',
  'revoked_safety_buffer',
  'page_size',
] as const;

const hasTargets = (wish: TidyWish): boolean =>
  wish.tidy_cert_store ||
  wish.tidy_revoked_certs ||
  wish.tidy_expired_issuers ||
  wish.tidy_acme ||
  wish.tidy_cert_metadata;

type Sent = { readonly [K in keyof TidyWish]?: TidyWish[K] | undefined } & {
  readonly tidy_revocation_list?: boolean | undefined;
};

/** @throws RequestError */
function wishOf(sent: Sent, start: TidyWish): TidyWish {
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

const tidyPath = definePath('tidy', {
  fields: wishFields,
  help: { synopsis: 'Removes what has ended, in the background.' },
  update: {
    summary: 'Begin to tidy',
    handler: async ({ mount }: Pki, sent, { view, nowMs }): Promise<Response> => {
      const wish = wishOf(sent, USUAL);
      if (!hasTargets(wish))
        return { status: 202, warnings: ['No targets to tidy; specify tidy_cert_store=true or another one.'] };
      if ((await tidyStatus.get(view))?.state === 'Running')
        return { status: 202, warnings: ['Tidy operation already in progress.'] };
      tidyStatus.put(view, begun('asked', wish, nowMs));
      await tidying.at(mount, view, 'asked', nowMs);
      return { status: 202, warnings: ['Tidy operation successfully started. tidy-status tells what comes of it.'] };
    },
  },
});

/** Vault tidies these as well. There is none of it here, but clients look for the names. */
const NOT_HERE = {
  tidy_invalid_certs: false,
  tidy_move_legacy_ca_bundle: false,
  tidy_revoked_cert_issuer_associations: false,
};
const COUNTS_NOT_HERE = { missing_issuer_cert_count: 0 };
const COUNTERS_NOT_HERE = {
  maintain_stored_certificate_counts: false,
  publish_stored_certificate_count_metrics: false,
};

/** What a run did with ACME; nulls where none was. */
function acmeCounts(found: TidyStatus | undefined) {
  const counts = found && (found.acme?.counts ?? NO_COUNTS);
  return {
    total_acme_account_count: counts?.accounts ?? null,
    acme_account_deleted_count: counts?.removedAccounts ?? null,
    acme_account_revoked_count: counts?.endedAccounts ?? null,
    acme_orders_deleted_count: counts?.orders ?? null,
  };
}

const nullFor = (names: object): Readonly<Record<string, null>> =>
  Object.fromEntries(Object.keys(names).map((name) => [name, null]));

const time = (ms: number | undefined): string | null => (ms === undefined ? null : new Date(ms).toISOString());

const statusPath = definePath('tidy-status', {
  fields: {},
  help: { synopsis: 'Tells what came of tidying.' },
  read: {
    summary: 'The newest run',
    handler: async ({ mount }: Pki, _fields, { view }): Promise<Response> => {
      const found = await tidyStatus.get(view);
      const finished = time(found?.finishedMs);
      return {
        data: {
          ...(found ? { ...NOT_HERE, ...COUNTS_NOT_HERE } : nullFor({ ...NOT_HERE, ...COUNTS_NOT_HERE })),
          ...acmeCounts(found),
          current_cert_store_count: null,
          current_revoked_cert_count: null,
          ...Object.fromEntries(
            Object.keys(wishFields).map((name) => [name, found?.wish[name as keyof TidyWish] ?? null]),
          ),
          state: found?.state ?? 'Inactive',
          error: null,
          message: null,
          time_started: time(found?.startedMs),
          time_finished: finished,
          ...(finished === null ? {} : { last_auto_tidy_finished: finished }),
          cert_store_deleted_count: found?.removedCertificates ?? null,
          revoked_cert_deleted_count: found?.removedRevocations ?? null,
          cert_metadata_deleted_count: found ? (found.metadata?.removed ?? 0) : null,
          internal_backend_uuid: mount.uuid,
        },
      };
    },
  },
});

const cancelPath = definePath('tidy-cancel', {
  fields: {},
  help: { synopsis: 'Ends a run of tidying.' },
  update: {
    summary: 'Stop tidying',
    handler: async ({ mount }: Pki, _fields, { view, nowMs }): Promise<Response> => {
      const found = await tidyStatus.get(view);
      if (found?.state !== 'Running')
        return { warnings: ['Tidy operation cannot be cancelled as none is currently running.'] };
      tidyStatus.put(view, { ...found, state: 'Cancelled', finishedMs: nowMs });
      const config = await autoTidy.get(view);
      if (found.task === 'auto' && config) await scheduleTidy(mount, view, config);
      return {};
    },
  },
});

const NEVER: AutoTidy = { ...USUAL, enabled: false, interval_duration: 43_200 };

const autoPath = definePath('config/auto-tidy', {
  fields: {
    ...wishFields,
    enabled: field.bool('Tidies by itself.'),
    interval_duration: field.duration('How often.'),
  },
  help: { synopsis: 'Tidies now and then.' },
  read: {
    summary: 'The configuration',
    handler: async (_: Pki, _fields, { view }): Promise<Response> => ({
      data: { ...NOT_HERE, ...COUNTERS_NOT_HERE, ...NEVER, ...(await autoTidy.get(view)) },
    }),
  },
  update: {
    summary: 'Change the configuration',
    handler: async ({ mount }: Pki, sent, { view }): Promise<Response> => {
      const before = { ...NEVER, ...(await autoTidy.get(view)) };
      const { enabled = before.enabled, interval_duration = before.interval_duration } = sent;
      const config = { ...before, ...wishOf(sent, before), enabled, interval_duration };
      if (enabled && !hasTargets(config))
        throw badRequest(
          'Auto-tidy enabled but no tidy operations were requested. Enable at least one tidy operation to be run (tidy_cert_store / tidy_revoked_certs / tidy_expired_issuers / tidy_acme).',
        );
      autoTidy.put(view, config);
      await scheduleTidy(mount, view, config);
      return { data: { ...NOT_HERE, ...COUNTERS_NOT_HERE, ...config } };
    },
  },
});

export const tidyPaths = [tidyPath, statusPath, cancelPath, autoPath];
