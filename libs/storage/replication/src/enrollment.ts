/* How a primary admits secondaries and removes them, as pure functions from its records to one batch. */
import { memberState, replacedPrimary } from './member-states.ts';
import { CLOCK_SKEW_MS_MAX } from './messages.ts';
import type { ActivateRequest } from './messages.ts';
import { withFormerBound, withPerformance } from './performance.ts';
import type { Change } from './ports.ts';
import type { Activation, Peer, Records, ReplicationSet } from './records.ts';
import { rejected } from './replication-error.ts';
import { addressesOf, asPrimary } from './site-context.ts';

const SITES_MAX = 16;
/** Used and expired tokens are remembered, so that their holders hear why they fail. */
const ACTIVATIONS_MAX = 32;

const revoked = (activations: readonly Activation[], id: string): readonly Activation[] =>
  activations.map((one) => (one.id === id && one.usedBy === undefined ? { ...one, isRevoked: true } : one));

/**
 * The sites that must learn of a new one. A replaced primary is none of them: were it revoked to make room, it could
 * no longer be fenced.
 */
export function secondariesOf(records: Records): ReplicationSet['sites'] {
  const { site, set } = asPrimary(records);
  const replaced = replacedPrimary(records);
  return set.sites.filter(({ id }) => id !== site.id && id !== replaced?.id);
}

/** @throws ReplicationError if there is any: two sites that do not know each other cannot fence each other */
export function refuseDisconnected([secondary]: readonly Peer[]): void {
  if (secondary)
    throw rejected(
      `the secondary "${secondary.id}" is not connected, so it would not learn of the new site, and both could be ` +
        'promoted: reconnect or revoke it first',
    );
}

/** Notes a new activation token; an unused one of the same id is revoked. @throws ReplicationError */
export function invited(records: Records, activation: Activation, nowMs: number): Change {
  const { set } = asPrimary(records);
  if (set.sites.some(({ id }) => id === activation.id))
    throw rejected(`id: the site "${activation.id}" exists: revoke it first, or choose another id`);
  const before = revoked(set.activations, activation.id);
  const open = before.filter((one) => !one.isRevoked && one.usedBy === undefined && one.expiresMs > nowMs);
  if (set.sites.length + open.length >= SITES_MAX)
    throw rejected(`expected at most ${String(SITES_MAX)} sites and unused activation tokens: revoke one first`);
  const ended = before.filter((one) => !open.includes(one)).slice(open.length + 1 - ACTIVATIONS_MAX);
  return { set: { ...set, activations: [...ended, ...open, activation] } };
}

/** Admits the holder of an activation token. @param certificate that of the token @throws ReplicationError */
export function activated(records: Records, certificate: string, request: ActivateRequest, nowMs: number): Change {
  const { site, set } = asPrimary(records);
  const activation = set.activations.find((one) => one.certificate === certificate);
  if (!activation || activation.isRevoked)
    throw rejected('the activation token was revoked, or replaced by a newer one');
  const { id, usedBy, performance } = activation;
  const { clusterId } = request;
  // The same cluster may try again if the reply was lost.
  const isRetry = set.sites.some((one) => one.id === id && one.clusterId === clusterId) && usedBy === clusterId;
  if (usedBy !== undefined && (!isRetry || site.followers.some((follower) => follower.id === id)))
    throw rejected('the activation token has been used: generate another one');
  if (activation.expiresMs <= nowMs) throw rejected('the activation token has expired: generate another one');
  if (clusterId === site.clusterId) throw rejected('a cluster cannot be its own secondary');
  const skewSeconds = Math.round(Math.abs(request.nowMs - nowMs) / 1000);
  if (skewSeconds * 1000 > CLOCK_SKEW_MS_MAX)
    throw rejected(
      `the clocks of the two clusters differ by ${String(skewSeconds)} s: expected at most ${String(CLOCK_SKEW_MS_MAX / 1000)} s`,
    );
  // A former primary that comes back under a new id replaces its old entry.
  const others = set.sites.filter((one) => one.id !== id && one.clusterId !== clusterId);
  // If the reply is lost, a performance secondary goes on serving as that one.
  const former = set.sites.find((one) => one.clusterId === clusterId && one.id !== id);
  const state = request.hasCopy ? undefined : 'joining';
  return {
    site: { ...site, followers: site.followers.filter((follower) => others.some((one) => one.id === follower.id)) },
    set: {
      ...(former ? withFormerBound(set, former.id, nowMs) : set),
      sites: [
        ...others,
        { id, clusterId, certificate: request.certificate, ...addressesOf(request), performance, state },
      ],
      activations: set.activations.map((one) => (one === activation ? { ...one, usedBy: clusterId } : one)),
    },
  };
}

/** Takes an activation back: the token is unused again, and a cluster that was enrolled keeps its former id. */
export function activationUndone(records: Records, before: Records): Change {
  const [{ site }, former] = [asPrimary(records), asPrimary(before)];
  const removed = former.site.followers.filter(({ id }) => !site.followers.some((follower) => follower.id === id));
  return { site: { ...site, followers: [...site.followers, ...removed] }, set: former.set };
}

/** Whether a site or an unused token has this id. */
export const isRevocable = ({ sites, activations }: ReplicationSet, id: string): boolean =>
  sites.some((one) => one.id === id) ||
  activations.some((one) => one.id === id && one.usedBy === undefined && !one.isRevoked);

/** Removes a secondary and its unused token. Does nothing for an unknown id. @throws ReplicationError */
export function dismissed(records: Records, id: string, nowMs: number): ReturnType<typeof asPrimary> {
  const { site, set } = asPrimary(records);
  if (id === site.id) throw rejected('id: expected a secondary, not the primary itself');
  const certificates = set.sites.filter((one) => one.id === id).map(({ certificate }) => certificate);
  return {
    site: { ...site, followers: site.followers.filter((follower) => follower.id !== id) },
    set: {
      // No bound holds for a site that acts as a primary.
      ...(memberState(records, id) === 'unfenced' ? set : withFormerBound(set, id, nowMs)),
      sites: set.sites.filter((one) => one.id !== id),
      activations: revoked(set.activations, id),
      revoked: [...(set.revoked ?? []), ...certificates].slice(-SITES_MAX),
    },
  };
}

/** Removes all performance secondaries and their unused tokens. DR secondaries stay. @throws ReplicationError */
export function performanceDisabled(records: Records, nowMs: number): Change {
  let { site, set } = asPrimary(records);
  const unused = set.activations.filter(({ usedBy, isRevoked }) => usedBy === undefined && !isRevoked);
  for (const { id, performance } of [...set.sites, ...unused])
    if (performance && id !== site.id) ({ site, set } = dismissed({ ...records, site, set }, id, nowMs));
  return { site, set: withPerformance(set, site.id, undefined) };
}
