import { SerialQueue } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Change, SiteDeps } from './ports.ts';
import { enabledSite } from './records.ts';
import type { Addresses, Records, ReplicationSet, SiteRecord } from './records.ts';
import { rejected } from './replication-error.ts';
import type { Moment } from './transitions.ts';

/** What the parts of a site share while one node leads it. */
export interface SiteContext extends SiteDeps {
  /** Aborted when the node no longer leads. */
  readonly signal: AbortSignal;
  /** Whether this site is a primary that was down until lately. */
  readonly isReturning: () => boolean;
  /** Commits what `change` makes of the newest records; one at a time, so that no update is lost. */
  readonly update: (change: (records: Records) => MaybePromise<Change | undefined>) => Promise<void>;
}

export function siteContext(deps: SiteDeps, signal: AbortSignal, isReturning: () => boolean): SiteContext {
  const turns = new SerialQueue();
  const update: SiteContext['update'] = (change) =>
    turns.take(async () => {
      signal.throwIfAborted();
      const wanted = await change(deps.store.records());
      if (wanted) await deps.store.commit(wanted);
    });
  return { ...deps, signal, isReturning, update };
}

/** @throws ReplicationError on any other site */
export function asPrimary(records: Records): { readonly site: SiteRecord; readonly set: ReplicationSet } {
  const site = enabledSite(records);
  if (site?.mode !== 'primary' || !records.set) throw rejected('this cluster is not a DR primary');
  return { site, set: records.set };
}

/** @throws ReplicationError on any other site */
export function asSecondary(records: Records): SiteRecord {
  const site = enabledSite(records);
  if (site?.mode !== 'secondary') throw rejected('this cluster is not a DR secondary');
  return site;
}

/** Where other sites reach this one. */
export function ownAddresses({ store }: SiteDeps, advertised: string | undefined): Addresses {
  const own = store.addresses();
  return advertised === undefined ? own : { ...own, clusterAddresses: [advertised] };
}

export const addressesOf = ({ clusterAddresses, apiAddress }: Addresses): Addresses => ({
  clusterAddresses,
  apiAddress,
});

/** The API address is that of the active node: a change of it alone is worth no write. */
export const isSamePlace = (one: Addresses, other: Addresses): boolean =>
  one.clusterAddresses.toSorted().join() === other.clusterAddresses.toSorted().join();

/** The present position and time of a site, with which a new timeline begins. */
export function momentOf(context: SiteContext, advertised: string | undefined): Moment {
  const { store, random, clock } = context;
  const addresses = ownAddresses(context, advertised);
  return {
    timelineId: random.uuid(),
    index: store.appliedIndex(),
    epoch: store.epoch,
    nowMs: clock.nowMs(),
    addresses,
  };
}
