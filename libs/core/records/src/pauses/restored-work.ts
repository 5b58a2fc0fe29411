/* Tells the work that came with another cluster's snapshot from the work that has begun here since. */
import type { LiveMount, PauseSources, PauseSubject } from '@coffer/core-api';
import type { EngineType } from '@coffer/sdk';

/** The revocations that a restore has yet to repeat. They are replicated, so that a secondary waits for them too. */
export const REPEAT_PLAN_PREFIX = 'core/repeat-revocations/';
/** It sorts after the other pages of the plan, and exists until all are done. No node serves clients meanwhile. */
export const REPEAT_PLAN_END_KEY = `${REPEAT_PLAN_PREFIX}last`;

/** A stored lease, task, intent or plugin mount. */
export interface OwnedWork {
  /** The cluster that created it while a takeover was pending there. No clock is involved, since clocks differ. */
  readonly createdOn?: string | undefined;
}

/** Whether this cluster has another cluster's data, and nobody has said that it replaces that cluster. */
export const awaitsTakeover = ({ effects }: PauseSources): boolean => effects?.hasPause('takeover-pending') === true;

/** Returns the `createdOn` of work that is being created. */
export const creatingCluster = (sources: PauseSources): string | undefined =>
  awaitsTakeover(sources) ? sources.ownClusterId?.() : undefined;

/** Whether the work came with the snapshot. The result has a meaning only while a takeover is pending. */
export const isRestored = (sources: PauseSources, { createdOn }: OwnedWork): boolean =>
  createdOn === undefined || createdOn !== sources.ownClusterId?.();

/** An engine changes another system only under an intent, so one without intents changes none. */
export const changesOtherSystems = ({ intentTypes = [] }: Pick<EngineType, 'intentTypes'>): boolean =>
  intentTypes.length > 0;

/** Returns the subject of a renewal or revocation. A copy may end a restored lease if that changes no other system. */
export const leaseSubject = (sources: PauseSources, lease: OwnedWork, { entry, type }: LiveMount): PauseSubject => ({
  entry,
  isRestored: changesOtherSystems(type) && isRestored(sources, lease),
});
