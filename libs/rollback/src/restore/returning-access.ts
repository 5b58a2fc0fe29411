/* A restore that may give withdrawn access back needs the caller's consent beforehand. */
import type { RestorePlan } from './plan-restore.ts';
import { isRepeatable } from './repeat-revocation.ts';
import type { Restore } from './restore-comparison.ts';

export const ADD_FORCE =
  'To accept that, add -force (API: sys/storage/raft/snapshot-force), and withdraw that access again afterwards';

/** @returns why access may come back; undefined if none does, or if the caller has asked for that */
export function whyAccessMayReturn({ snapshot, doubt }: Restore, plan: RestorePlan): string | undefined {
  if (snapshot.isForced || !snapshot.repeatRevocations) return undefined;
  const { summary, revocations, untracedCause } = plan;
  const unrepeatable = revocations.filter((object) => !isRepeatable(object));
  const kinds = new Set([
    ...Object.keys(summary.counts),
    ...unrepeatable.map(({ change, type }) => `${change} ${type}`),
  ]);
  const named = kinds.size > 0 ? ` (${[...kinds].join(', ')})` : '';
  if (doubt !== undefined && (kinds.size > 0 || summary.hasUnknown))
    return `revoked credentials and removed members may come back${named}, since ${doubt}`;
  if (kinds.size > 0) return `some withdrawals of access cannot be repeated${named}`;
  return untracedCause && `withdrawn access may come back: ${untracedCause}`;
}
