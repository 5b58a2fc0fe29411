/* On a primary: which other sites do not follow it and why, as pure functions of its records. */
import type { Change } from './ports.ts';
import type { MemberState, Peer, Records, ReplicationSet } from './records.ts';
import { asPrimary } from './site-context.ts';

/** The primary that this one replaced in a disaster, until it has pulled. */
export function replacedPrimary(records: Records): Peer | undefined {
  const { site, set } = asPrimary(records);
  const predecessor = set.history.findLast(({ siteId }) => siteId !== site.id)?.siteId;
  if (site.followers.some(({ id }) => id === predecessor)) return undefined;
  return set.sites.find(({ id }) => id === predecessor);
}

/** Undefined for an ordinary secondary. A stored `Member.state` may be outdated, so the history counts too. */
export function memberState(records: Records, id: string): MemberState | undefined {
  const { site, set } = asPrimary(records);
  const state = set.sites.find((one) => one.id === id)?.state;
  if (state !== 'drill' && site.followers.some((follower) => follower.id === id)) return undefined;
  return state ?? (replacedPrimary(records)?.id === id ? 'unfenced' : undefined);
}

/** The other sites that may still act as a primary. */
export function unfencedPrimaries(records: Records): readonly string[] {
  if (records.site?.mode !== 'primary' || !records.set) return [];
  const replaced = records.set.sites.filter(({ id }) => memberState(records, id) === 'unfenced');
  return [...new Set([...replaced, ...(records.site.conflicts ?? [])].map(({ id }) => id))];
}

/** Changes nothing on a site that is no primary. */
export function withMemberState({ site, set }: Records, id: string, state: MemberState): Change | undefined {
  if (site?.mode !== 'primary' || !set) return undefined;
  return { set: { ...set, sites: set.sites.map((one) => (one.id === id ? { ...one, state } : one)) } };
}

/** The members after a promotion. One that was joining may have got its copy after the promoted one ends. */
export const membersAfterPromotion = ({ sites }: ReplicationSet, replacedIds: readonly string[]): typeof sites =>
  sites.map((one) => {
    if (replacedIds.includes(one.id)) return { ...one, state: 'unfenced' };
    return one.state === 'joining' ? { ...one, state: undefined } : one;
  });
