import type { StorageView } from '@coffer/sdk';
import {
  certificates,
  endText,
  ends,
  forgetCertificate,
  keyOfEnd,
  revocations,
} from '../inventory/certificate-store.ts';
import { LISTED_AT_ONCE } from '../names/name-walk.ts';
import type { NameWalk, Stretch } from '../names/name-walk.ts';

/** Certificates that ended by then go, in wall-clock milliseconds. Undefined: all of that kind stay. */
export interface EndedBy {
  readonly goodMs: number | undefined;
  readonly revokedMs: number | undefined;
}

/** Certificates that were never revoked, and those that were. */
export interface ByKind {
  readonly good: number;
  readonly revoked: number;
}

const PASSES = ['remove good', 'remove revoked', 'count good', 'count revoked', 'done'] as const;

/** How far a run is. */
export interface CertificateProgress {
  readonly pass: (typeof PASSES)[number];
  /** The last name of the pass that was looked at. */
  readonly after: string;
  /** Those that stay, as far as they are counted. */
  readonly left: ByKind;
}

export interface CertificateStep {
  readonly progress: CertificateProgress;
  readonly removed: ByKind;
  /** How many records it has read. */
  readonly read: number;
}

export const NOT_BEGUN: CertificateProgress = { pass: 'remove good', after: '', left: { good: 0, revoked: 0 } };

/**
 * Removes a few certificates that have ended. Afterwards it counts the names of those that stay, for the gauges.
 *
 * @param limit how many records it reads at most
 */
export async function tidyCertificates(
  view: StorageView,
  walk: NameWalk,
  { pass, after, left }: CertificateProgress,
  { goodMs, revokedMs }: EndedBy,
  limit: number,
): Promise<CertificateStep> {
  const isCounting = pass === 'count good' || pass === 'count revoked';
  const [removed, counted] = [{ good: 0, revoked: 0 }, { ...left }];
  let names: readonly string[] = [];
  if (pass === 'remove good' && goodMs !== undefined) {
    names = await walk.few(endedBy(goodMs), after, limit);
    removed.good = await removeGood(view, names);
  } else if (pass === 'remove revoked' && revokedMs !== undefined) {
    names = await walk.few(revocations, after, limit);
    removed.revoked = await removeRevoked(view, names, revokedMs);
  } else if (isCounting) {
    const kind = pass === 'count good' ? 'good' : 'revoked';
    names = await walk.many(kind === 'good' ? ends : revocations, after);
    counted[kind] += names.length;
  }
  // A pass ends with the first page that is not full.
  const last = names[(isCounting ? LISTED_AT_ONCE : limit) - 1];
  const next = last === undefined ? (PASSES[PASSES.indexOf(pass) + 1] ?? 'done') : pass;
  return { progress: { pass: next, after: last ?? '', left: counted }, removed, read: isCounting ? 0 : names.length };
}

/** The order by the ends knows whole seconds, as certificates do. */
const endedBy = (ms: number): Stretch => ({ prefix: ends.prefix, before: endText(ms + 1000) });

/**
 * The name tells all, so no certificate is read. They lie all over the store, and LevelDB rewrites the files that such
 * reads pass in vain: requests would wait for the disk meanwhile.
 */
async function removeGood(view: StorageView, names: readonly string[]): Promise<number> {
  let removed = 0;
  for (const name of names) {
    // It may have been revoked since it was listed.
    if (!(await ends.has(view, name))) continue;
    ends.delete(view, name);
    certificates.delete(view, keyOfEnd(name));
    removed++;
  }
  return removed;
}

/** The small record of a revocation tells the end, so the certificate is read only where it goes. */
async function removeRevoked(view: StorageView, names: readonly string[], endedByMs: number): Promise<number> {
  let removed = 0;
  for (const name of names) {
    const revocation = await revocations.get(view, name);
    if (!revocation || revocation.notAfterMs > endedByMs) continue;
    revocations.delete(view, name);
    const key = name.slice(name.indexOf('/') + 1);
    const stored = await certificates.get(view, key);
    if (!stored || stored.revokedMs === 0 || stored.notAfterMs > endedByMs) continue;
    forgetCertificate(view, key, stored);
    removed++;
  }
  return removed;
}
