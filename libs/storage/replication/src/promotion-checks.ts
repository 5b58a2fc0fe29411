import { isNewPrimary } from './fencing.ts';
import { CLOCK_SKEW_MS_MAX } from './messages.ts';
import type { SiteResponse } from './promotion-evidence.ts';
import type { Replica } from './replica.ts';
import { rejected } from './replication-error.ts';
import { asSecondary } from './site-context.ts';
import type { SiteContext } from './site-context.ts';

/** @throws ReplicationError that says why this secondary needs `force` to become the primary */
export function refuseUnsafePromotion(
  context: SiteContext,
  replica: Replica | undefined,
  responses: readonly SiteResponse[],
): void {
  const { isCorrupted, isClockSkewed, formerPrimary, primary } = asSecondary(context.store.records());
  if (isCorrupted) throw rejected('the copy differs from the primary: reindex it, or promote it with force=true');
  if (formerPrimary === 'fenced')
    throw rejected('another site has replaced this one: call update-primary, or promote it with force=true');
  if (isClockSkewed)
    throw rejected(
      `the clock of this cluster differed from the primary's by more than ${String(CLOCK_SKEW_MS_MAX / 1000)} s, so ` +
        'tokens and leases may expire early or late: check the clock on every node, then promote it with force=true',
    );
  if (primary && responses.some(({ peer, isRejected }) => isRejected && peer.id === primary.id))
    throw rejected(
      `the site "${primary.id}" responds, but rejects this site, which it has probably revoked. With force=true ` +
        'both would stay primaries: neither can fence the other',
    );
  const leading = responses.find(({ announcement }) => announcement?.isSelf)?.peer;
  if (leading) throw rejected(`the site "${leading.id}" is still the primary: demote it first, or use force=true`);
  const later = responses.find(({ claim }) => claim && isNewPrimary(context.store.records(), claim, false))?.claim
    ?.primary;
  if (later) throw rejected(`the site "${later.id}" has been promoted since: follow it first, or use force=true`);
  if (replica?.phase === 'streaming' && !context.store.records().position?.isFinal)
    throw rejected('this secondary still receives from its primary: demote that first, or use force=true');
  refuseIfBehind(context, responses);
}

function refuseIfBehind(context: SiteContext, responses: readonly SiteResponse[]): void {
  const own = context.store.records().position?.wal ?? 0;
  const wals = responses.map(({ announcement: one }) => (one?.isAhead ? (one.position?.wal ?? 0) : 0));
  const newest = Math.max(own, ...wals);
  const ahead = responses[wals.indexOf(newest)]?.peer;
  if (ahead && newest > own)
    throw rejected(
      `the site "${ahead.id}" has a newer copy (WAL ${String(newest)}; this site has ${String(own)}): promote ` +
        'that site, or use force=true and lose the writes in between',
    );
}
