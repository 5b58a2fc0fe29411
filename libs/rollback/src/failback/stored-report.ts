/* The report in a site's own storage: a head that every release reads, and a compressed body in pages. */
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import type { Barrier } from '@coffer/barrier';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { LOST_WRITES_KEY } from '@coffer/replication';
import type { LostWrites } from '@coffer/replication';
import type { LostObject } from '@coffer/sdk';

/** Below this lies all of a report but its head. */
export const REPORT_PREFIX = `${LOST_WRITES_KEY}/`;
/** Exists for each object that an operator has dismissed. */
export const dismissalKey = (id: string): string => `${REPORT_PREFIX}dismissed/${id}`;
/** Holds the `Progress` of an object. */
export const progressKey = (id: string): string => `${REPORT_PREFIX}progress/${id}`;
const pageKey = (page: number): string => `${REPORT_PREFIX}page/${String(page)}`;

/** Identifies one write of a record, since each has its own nonce; '' for no record. */
export const digestOf = (ciphertext: Uint8Array | undefined): string =>
  ciphertext ? createHash('sha256').update(ciphertext).digest('base64').slice(0, 22) : '';

/** An object, and what its status is computed from. Its `contents` are whole storage prefixes. */
export interface StoredObject extends LostObject, Pick<LostWrites, 'snapshotPath' | 'nodeId'> {
  readonly id: string;
  readonly key: string;
  readonly namespace: string;
  readonly mount: string;
  /** Of the new primary's record at the time of the comparison. */
  readonly digest: string;
  /** Records with a higher term were written by the new primary. */
  readonly sharedTerm: number;
  /** When the new primary took over, by its own clock. That may have been set back since. */
  readonly promotedMs: number;
  /** Both sites had deleted it by the time of the comparison. */
  readonly isGone?: boolean;
}

/** What earlier reads of the report have found of a withdrawn object. A deletion leaves no time in the state. */
export interface Progress {
  /** It was withdrawn by this time of the primary's clock. */
  readonly withdrawnMs?: number;
  /** See `Withdrawal.isEscalated`. */
  readonly isEscalated: boolean;
  /** Nothing that it may have obtained was left, so no later credential comes from it. */
  readonly isResolved: boolean;
}

export interface Report extends Omit<LostWrites, 'pages'> {
  /** This site's certificate at the time. It gets another one whenever it is linked. */
  readonly certificate?: string | undefined;
  readonly incompleteReasons: readonly string[];
  /** Why the earlier reports that this one continues are incomplete. Each names its report. Optional in stored ones. */
  readonly earlierReasons?: readonly string[];
  readonly objects: readonly StoredObject[];
}

/** @returns plaintext records by storage key, each within `bytesMax` */
export async function encodeReport(report: Report, bytesMax: number): Promise<ReadonlyMap<string, Uint8Array>> {
  const body = await promisify(gzip)(encodeJson(report));
  const records = new Map<string, Uint8Array>();
  for (let at = 0; at < body.length; at += bytesMax)
    records.set(pageKey(records.size), body.subarray(at, at + bytesMax));
  const { timeMs, snapshotPath, nodeId, forkWal } = report;
  const lists = { mounts: [], leasesToRevoke: [], revocationsToRepeat: [] };
  const head: LostWrites = { timeMs, snapshotPath, nodeId, forkWal, ...lists, pages: records.size };
  return records.set(LOST_WRITES_KEY, encodeJson(head));
}

/** Lives as long as the barrier caches the head. */
const parsed = new WeakMap<LostWrites, Report>();

/** @throws BarrierError */
export async function readReport(barrier: Pick<Barrier, 'get' | 'getParsed'>): Promise<Report | undefined> {
  const head = (await barrier.getParsed(LOST_WRITES_KEY, parseFrozen)) as LostWrites | undefined;
  if (!head || parsed.has(head)) return head && parsed.get(head);
  const read = await Promise.all(
    Array.from({ length: head.pages ?? 0 }, async (_, page) => barrier.get(pageKey(page))),
  );
  const pages = read.filter((page) => page !== undefined);
  if (pages.length !== head.pages)
    return { ...head, objects: [], incompleteReasons: ['the stored report has no list of objects'] };
  const report = JSON.parse((await promisify(gunzip)(Buffer.concat(pages))).toString()) as Report;
  parsed.set(head, report);
  return report;
}
