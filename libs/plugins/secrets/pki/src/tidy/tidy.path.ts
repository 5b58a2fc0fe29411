import { tidyWarnings } from '@coffer/kernel';
import { definePath, returns } from '@coffer/sdk';
import type { ResponseWith } from '@coffer/sdk';
import { NO_COUNTS } from '../acme/tidy-acme.ts';
import { autoTidyPath } from './auto-tidy.path.ts';
import { countCertificates } from '../inventory/certificate-counts.ts';
import type { Pki } from '../pki.ts';
import { autoTidy, begun, scheduleTidy, tidyStatus, tidying } from './tidy.ts';
import type { TidyStatus } from './tidy.ts';
import { USUAL, hasTargets, wishFields, wishOf } from './tidy-wish.ts';
import { statusResponse } from './responses.ts';

/** Vault's 202 names no mount type. */
const accepted = (...warnings: string[]): ResponseWith => ({ status: 202, mountType: '', warnings });

const tidyPath = definePath('tidy', {
  fields: wishFields,
  help: { synopsis: 'Removes expired certificates and related records in the background.' },
  onFullDisk: 'reserve',
  update: {
    summary: 'Start a tidy operation',
    response: returns.accepted,
    handler: async ({ mount }: Pki, sent, { view, nowMs }) => {
      const wish = wishOf(sent, USUAL);
      if (!hasTargets(wish)) return accepted('No targets to tidy; specify tidy_cert_store=true or another one.');
      if ((await tidyStatus.get(view))?.state === 'Running') return accepted('Tidy operation already in progress.');
      tidyStatus.put(view, begun('asked', wish, nowMs));
      await tidying.at(mount, view, 'asked', nowMs);
      const kept = tidyWarnings(mount.clock, 'confirmedMs');
      return accepted('Tidy operation successfully started. Read tidy-status for its progress.', ...kept);
    },
  },
});

/** Counts of the targets that find nothing to do here. */
const NOTHING_FOUND = {
  missing_issuer_cert_count: 0,
  cmpv2_nonce_deleted_count: 0,
  cross_revoked_cert_deleted_count: 0,
  revocation_queue_deleted_count: 0,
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

/** The stored wish of an automatic run has the other settings of auto-tidy, too. */
const wishOfRun = (found: TidyStatus | undefined): Readonly<Record<string, unknown>> =>
  Object.fromEntries(Object.entries({ ...USUAL, ...found?.wish }).filter(([name]) => name in USUAL));

const nullFor = (names: object): Readonly<Record<string, null>> =>
  Object.fromEntries(Object.keys(names).map((name) => [name, null]));

const time = (ms: number | undefined): string | null => (ms === undefined ? null : new Date(ms).toISOString());

const statusPath = definePath('tidy-status', {
  fields: {},
  help: { synopsis: 'Returns the status of the latest tidy operation.' },
  read: {
    summary: 'The tidy status',
    response: statusResponse,
    handler: async ({ mount, loadedMs }: Pki, _fields, { view }) => {
      const found = await tidyStatus.get(view);
      const finished = time(found?.finishedMs);
      const counts = (await autoTidy.get(view))?.maintain_stored_certificate_counts
        ? await countCertificates(mount.view)
        : undefined;
      const ofRun = { ...wishOfRun(found), tidy_invalid_certs: false, ...NOTHING_FOUND };
      return {
        data: {
          ...(found ? ofRun : nullFor(ofRun)),
          tidy_revocation_list: null,
          ...acmeCounts(found),
          current_cert_store_count: counts?.stored ?? null,
          current_revoked_cert_count: counts?.revoked ?? null,
          state: found?.state ?? 'Inactive',
          error: null,
          message: found?.message ?? null,
          time_started: time(found?.startedMs),
          time_finished: finished,
          // As in Vault: the end of any run, else the time that the mount was loaded.
          last_auto_tidy_finished: finished ?? time(loadedMs),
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
  help: { synopsis: 'Cancels the running tidy operation.' },
  effect: 'ordinary',
  update: {
    summary: 'Cancel the tidy operation',
    response: returns.empty,
    handler: async ({ mount }: Pki, _fields, { view, nowMs }) => {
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

export const tidyPaths = [tidyPath, statusPath, cancelPath, autoTidyPath];
