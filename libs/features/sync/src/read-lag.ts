/* Stores are eventually consistent: for a while after a change, a read may show any earlier state. */
import type { RemoteSecret } from '@coffer/sdk';
import { enabledVersion, hasVersion } from '@coffer/secret-store';
import type { Copy } from './records.ts';

/** After that, an earlier state counts as a change at the destination. */
export const LAG_MS_MAX = 100_000;
/** The same for the deletion of a copy that no read has shown yet, where a mistake would leave it readable for good. */
const UNSEEN_MS_MAX = 15 * 60_000;
/** The same where reads have shown the change without any lag, and then the state before it. */
const REVERTED_MS_MAX = 2000;
const DELETION_DELAY_MS_MAX = 30_000;
const [POLL_MS_MIN, POLL_MS_MAX] = [1000, 10_000];

/** Empty if the secret has no value. */
export const shownVersion = (remote: RemoteSecret | undefined): string =>
  !remote || remote.isDeleted ? '' : remote.version;

export const ageMsOf = (copy: Copy | undefined, nowMs: number): number => nowMs - (copy?.changedMs ?? -Infinity);

/** The delay before the next read of a copy that waits. It doubles. */
export function pollMsOf({ changedMs = 0, obsoleteMs = 0, revertedMs = 0 }: Copy, nowMs: number): number {
  return Math.min(Math.max(nowMs - Math.max(changedMs, obsoleteMs, revertedMs), POLL_MS_MIN), POLL_MS_MAX);
}

/** Whether a read shows a state from before the last change. */
function isEarlier(copy: Copy, shown: string): boolean {
  const isOwn = hasVersion(copy.earlierVersions, shown);
  const isReplaced = copy.replaced?.includes(shown) ?? false;
  if (copy.inFlight === 'delete')
    return copy.isUnconfirmed === true && shown !== '' && (shown === copy.version || isOwn || isReplaced);
  if (shown === copy.version || shown === copy.recoveredVersion) return false;
  return isReplaced || (isOwn && !copy.inFlight);
}

/** The result of a request to disable the copy, whose response was lost. */
const isNewlyDisabled = ({ inFlight, earlierVersions = [] }: Copy, shown: string): boolean =>
  inFlight === 'delete' && !earlierVersions.includes(shown) && earlierVersions.includes(enabledVersion(shown));

/** The record after a read. */
export function afterRead(before: Copy, remote: RemoteSecret | undefined, nowMs: number): Copy {
  const [shown, ageMs] = [shownVersion(remote), ageMsOf(before, nowMs)];
  const isEstimated = hasVersion(before.possibleVersions, shown) || isNewlyDisabled(before, shown);
  const copy = isEstimated ? { ...before, version: shown, createdMs: remote?.createdMs } : before;
  if (!isEarlier(copy, shown)) return { ...copy, isUnconfirmed: undefined, revertedMs: undefined };
  if (copy.digest === undefined || ageMs >= LAG_MS_MAX) return copy;
  if (!copy.isUnconfirmed && copy.replaced?.includes(shown)) return { ...copy, revertedMs: copy.revertedMs ?? nowMs };
  return { ...copy, lagMs: Math.max(copy.lagMs ?? 0, ageMs + pollMsOf(copy, nowMs)) };
}

/** Whether nothing may be concluded from a read. @param copy from `afterRead` */
export function isStale(copy: Copy, remote: RemoteSecret | undefined, nowMs: number): boolean {
  const [shown, isObsolete] = [shownVersion(remote), copy.obsoleteMs !== undefined];
  if (!isEarlier(copy, shown)) return false;
  // A failed write is simply sent again.
  if (!isObsolete && !copy.isUnconfirmed && (copy.inFlight || copy.version === undefined)) return false;
  if (!copy.lagMs && nowMs - (copy.revertedMs ?? nowMs) >= REVERTED_MS_MAX) return false;
  const isUnseen = isObsolete && copy.isUnconfirmed && copy.inFlight !== 'delete' && copy.replaced?.includes(shown);
  return ageMsOf(copy, nowMs) < (isUnseen ? UNSEEN_MS_MAX : LAG_MS_MAX);
}

/** Whether reads may still miss an edit that someone made before `sinceMs`. */
export const mayMissEdit = (
  { obsoleteMs = -Infinity, lagMs = 0 }: Copy,
  nowMs: number,
  sinceMs = obsoleteMs,
): boolean => lagMs > 0 && nowMs < sinceMs + Math.min(lagMs, DELETION_DELAY_MS_MAX);
