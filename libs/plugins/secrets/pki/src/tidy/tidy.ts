import { parseDurationSeconds, tidyWarnings } from '@coffer/kernel';
import { confirmedMs, defineTask, singleton } from '@coffer/sdk';
import type { MountContext, StorageView } from '@coffer/sdk';
import { NO_COUNTS, tidyAcmePage } from '../acme/tidy-acme.ts';
import type { AcmeProgress } from '../acme/tidy-acme.ts';
import { crlConfigOf, rebuildLists } from '../revocation/crl.ts';
import { certificateOf, issuers, issuersConfig } from '../issuers/issuers.ts';
import { tidyMetadataPage } from '../inventory/metadata.ts';
import type { MetadataProgress } from '../inventory/metadata.ts';
import type { NameWalk } from '../names/name-walk.ts';
import { isOrderedByEnd } from '../inventory/order-by-end.ts';
import { RECORDS_AT_ONCE, pieceByPiece } from '../piece-by-piece.ts';
import type { Pki } from '../pki.ts';
import { NOT_BEGUN, tidyCertificates } from './tidy-certificates.ts';
import type { CertificateProgress } from './tidy-certificates.ts';
import { removeIssuer } from '../issuers/authority.ts';

/** What is removed. Stored and shown under these names; times in seconds. */
export interface TidyWish {
  readonly tidy_cert_store: boolean;
  readonly tidy_revoked_certs: boolean;
  readonly tidy_expired_issuers: boolean;
  readonly tidy_acme: boolean;
  readonly tidy_cert_metadata: boolean;
  /** After their end. */
  readonly safety_buffer: number;
  readonly revoked_safety_buffer: number;
  readonly issuer_safety_buffer: number;
  readonly acme_account_safety_buffer: number;
  readonly page_size: number;
  /** Between pages, as Go writes it. */
  readonly pause_duration: string;
  /** Vault's, with nothing to do here. */
  readonly tidy_revoked_cert_issuer_associations?: boolean;
  readonly tidy_move_legacy_ca_bundle?: boolean;
  readonly tidy_cmpv2_nonce_store?: boolean;
  readonly tidy_revocation_queue?: boolean;
  readonly tidy_cross_cluster_revoked_certs?: boolean;
  readonly revocation_queue_safety_buffer?: number;
}

export interface AutoTidy extends TidyWish {
  readonly enabled: boolean;
  readonly interval_duration: number;
  readonly min_startup_backoff_duration?: number;
  readonly max_startup_backoff_duration?: number;
  readonly maintain_stored_certificate_counts?: boolean;
  readonly publish_stored_certificate_count_metrics?: boolean;
}

/** The defaults, in seconds. */
export const STARTUP_BACKOFF = { min_startup_backoff_duration: 300, max_startup_backoff_duration: 900 };

export interface TidyStatus {
  readonly state: 'Running' | 'Finished' | 'Cancelled';
  /** The name of its task. */
  readonly task: 'asked' | 'auto';
  readonly wish: TidyWish;
  readonly startedMs: number;
  readonly finishedMs?: number;
  readonly message?: string | undefined;
  /** Records that were read since the last page ended. */
  readonly readOfPage?: number;
  readonly removedCertificates: number;
  readonly removedRevocations: number;
  /** Left out before it has begun with them. */
  readonly certificates?: CertificateProgress;
  readonly acme?: AcmeProgress;
  readonly metadata?: MetadataProgress;
}

export const tidyStatus = singleton<TidyStatus>('tidy/status');
export const autoTidy = singleton<AutoTidy>('config/auto-tidy');

export const begun = (task: TidyStatus['task'], wish: TidyWish, startedMs: number): TidyStatus => ({
  state: 'Running',
  task,
  wish,
  startedMs,
  removedCertificates: 0,
  removedRevocations: 0,
});

/** Removes what has ended, a few records at a time. Each transaction stores how far it is. */
export const tidying = defineTask('tidy', {
  work: 'maintenance',
  async run({ mount, startup }: Pki, name: string): Promise<void> {
    const task = name === 'auto' ? 'auto' : 'asked';
    if (task === 'auto' && mount.clock.nowMs() < startup.tidyFromMs)
      return mount.transact((view) => tidying.at(mount, view, task, startup.tidyFromMs));
    if (task === 'auto') await mount.transact((view) => beginByItself(mount, view));
    const before = await tidyStatus.get(mount.view);
    try {
      if (before?.task === task) tellProgress(mount, before);
      await pieceByPiece(
        mount,
        (view, walk) => step(mount, view, walk, task),
        (view, atMs) => tidying.at(mount, view, task, atMs),
      );
    } catch (error) {
      mount.meter.count('secrets.pki.tidy.failure');
      throw error;
    } finally {
      if (before?.state === 'Running' && before.task === task) tell(mount, before, await tidyStatus.get(mount.view));
    }
  },
});

/** Adds to the metrics what a run has stored between two moments. */
function tell(mount: MountContext, before: TidyStatus, after: TidyStatus | undefined): void {
  if (after?.startedMs !== before.startedMs) return;
  const { meter } = mount;
  tellProgress(mount, after);
  meter.count('secrets.pki.tidy.cert_store_deleted_count', after.removedCertificates - before.removedCertificates);
  meter.count('secrets.pki.tidy.revoked_cert_deleted_count', after.removedRevocations - before.removedRevocations);
  if (after.state !== 'Finished') return;
  meter.count('secrets.pki.tidy.success');
  meter.took('secrets.pki.tidy.duration', (after.finishedMs ?? after.startedMs) - after.startedMs);
}

/** As in Vault, the gauges are of the mount that tidied last. */
function tellProgress({ meter }: MountContext, status: TidyStatus): void {
  const { state, startedMs, certificates, removedCertificates, removedRevocations } = status;
  const { left } = certificates ?? NOT_BEGUN;
  const revoked = left.revoked + removedRevocations;
  const all = left.good + removedCertificates + revoked;
  const set = (name: string, value: number): void => meter.set(`secrets.pki.tidy.${name}`, value);
  set('start_time_epoch', state === 'Running' ? Math.floor(startedMs / 1000) : 0);
  set('cert_store_current_entry', all);
  set('revoked_cert_current_entry', revoked);
  if (state !== 'Finished' || !certificates) return;
  set('cert_store_total_entries', all);
  set('cert_store_total_entries_remaining', all - removedCertificates - removedRevocations);
  set('revoked_cert_total_entries', revoked);
  set('revoked_cert_total_entries_remaining', revoked - removedRevocations);
}

export async function scheduleTidy(mount: MountContext, view: StorageView, config: AutoTidy): Promise<void> {
  if (config.enabled && config.interval_duration > 0)
    await tidying.at(mount, view, 'auto', mount.clock.nowMs() + config.interval_duration * 1000);
  else await tidying.cancel(mount, view, 'auto');
}

/** On the active node, when it begins to lead: mounts whose runs are overdue must not all tidy at once. */
export async function backOffTidy({ mount, startup }: Pki): Promise<void> {
  const config = await autoTidy.get(mount.view);
  if (!config?.enabled) return;
  const { min_startup_backoff_duration: min, max_startup_backoff_duration: max } = { ...STARTUP_BACKOFF, ...config };
  startup.tidyFromMs = mount.clock.nowMs() + (min + mount.random.below(max - min + 1)) * 1000;
}

/** Unless somebody is tidying: then the next time will do. */
async function beginByItself(mount: MountContext, view: StorageView): Promise<void> {
  const config = await autoTidy.get(view);
  if (!config?.enabled) return;
  const { state, task } = (await tidyStatus.get(view)) ?? {};
  if (state !== 'Running') tidyStatus.put(view, begun('auto', config, mount.clock.nowMs()));
  else if (task !== 'auto') await scheduleTidy(mount, view, config);
}

/** Tidy looks again after this time whether older certificates are in the order by their ends. */
const ORDER_WAIT_MS = 5000;

/** One transaction. @returns how long to wait for the next one; undefined where the run has ended */
async function step(
  mount: MountContext,
  view: StorageView,
  walk: NameWalk,
  task: TidyStatus['task'],
): Promise<number | undefined> {
  const status = await tidyStatus.get(view);
  if (status?.state !== 'Running' || status.task !== task) return undefined;
  const { wish, readOfPage = 0 } = status;
  if (wish.tidy_cert_store && !(await isOrderedByEnd(mount.view))) return ORDER_WAIT_MS;
  const nowMs = mount.clock.nowMs();
  // A certificate that is deleted too early leaves the CRL, or can no longer be revoked by its serial number.
  const untilMs = confirmedMs(mount.clock);
  const message = status.message ?? tidyWarnings(mount.clock, 'confirmedMs')[0];
  const limit = Math.min(wish.page_size - readOfPage, RECORDS_AT_ONCE);
  const piece =
    (await certificatesPiece(view, walk, status, limit, untilMs)) ??
    (await metadataPiece(view, walk, status, limit, untilMs)) ??
    (await acmePiece(view, walk, status, limit, untilMs));
  if (piece) {
    const isPageFull = readOfPage + piece.read >= wish.page_size;
    tidyStatus.put(view, {
      ...status,
      ...piece.changes,
      message,
      readOfPage: isPageFull ? 0 : readOfPage + piece.read,
    });
    return isPageFull ? (parseDurationSeconds(wish.pause_duration) ?? 0) * 1000 : 0;
  }
  if (wish.tidy_expired_issuers) await removeIssuers(view, untilMs - wish.issuer_safety_buffer * 1000);
  if (status.removedRevocations > 0 && !(await crlConfigOf(view)).auto_rebuild)
    await rebuildLists({ mount }, view, (work, ...args) => mount.offLoop(work, ...args), nowMs);
  tidyStatus.put(view, { ...status, message, state: 'Finished', finishedMs: nowMs });
  const config = await autoTidy.get(view);
  if (task === 'auto' && config) await scheduleTidy(mount, view, config);
  return undefined;
}

/** What a transaction did with one kind of records; undefined where nothing of that kind is left to do. */
type Piece = Promise<{ readonly changes: Partial<TidyStatus>; readonly read: number } | undefined>;

async function certificatesPiece(
  view: StorageView,
  walk: NameWalk,
  status: TidyStatus,
  limit: number,
  nowMs: number,
): Piece {
  const { wish, certificates = NOT_BEGUN } = status;
  if (!(wish.tidy_cert_store || wish.tidy_revoked_certs) || certificates.pass === 'done') return undefined;
  // From the start of the run: it has an end, however fast others come to theirs.
  const startedMs = Math.min(status.startedMs, nowMs);
  const endedBy = {
    goodMs: wish.tidy_cert_store ? startedMs - wish.safety_buffer * 1000 : undefined,
    revokedMs: wish.tidy_revoked_certs ? startedMs - wish.revoked_safety_buffer * 1000 : undefined,
  };
  const { progress, removed, read } = await tidyCertificates(view, walk, certificates, endedBy, limit);
  const changes = {
    certificates: progress,
    removedCertificates: status.removedCertificates + removed.good,
    removedRevocations: status.removedRevocations + removed.revoked,
  };
  return { changes, read };
}

async function metadataPiece(
  view: StorageView,
  walk: NameWalk,
  status: TidyStatus,
  limit: number,
  nowMs: number,
): Piece {
  const { wish, metadata: before = { removed: 0 } } = status;
  if (!wish.tidy_cert_metadata) return undefined;
  const metadata = await tidyMetadataPage(view, walk, before, nowMs - wish.safety_buffer * 1000, limit);
  return metadata && { changes: { metadata }, read: limit };
}

async function acmePiece(view: StorageView, walk: NameWalk, status: TidyStatus, limit: number, nowMs: number): Piece {
  const { wish, acme: before = { pass: 0, after: '', counts: NO_COUNTS } } = status;
  if (!wish.tidy_acme) return undefined;
  const buffers = { certificateMs: wish.safety_buffer * 1000, accountMs: wish.acme_account_safety_buffer * 1000 };
  const { pass, ...rest } = await tidyAcmePage(view, walk, before, buffers, nowMs, limit);
  return pass === undefined ? undefined : { changes: { acme: { pass, ...rest } }, read: limit };
}

/** Not the default: it would leave the mount without one. */
async function removeIssuers(view: StorageView, endedBeforeMs: number): Promise<void> {
  const { defaultId } = (await issuersConfig.get(view)) ?? {};
  for (const id of await issuers.list(view)) {
    const issuer = await issuers.get(view, id);
    if (issuer && id !== defaultId && certificateOf(issuer).notAfterMs < endedBeforeMs) await removeIssuer(view, id);
  }
}
