/* Tells the work that came with another cluster's snapshot from the work that has begun here since. */
import type { PauseSources } from '@coffer/core-api';

/** The revocations that a restore has yet to repeat. They are replicated, so that a secondary waits for them too. */
export const REPEAT_PLAN_PREFIX = 'core/repeat-revocations/';
/** It sorts after the other pages of the plan, and exists until all are done. No node serves clients meanwhile. */
export const REPEAT_PLAN_END_KEY = `${REPEAT_PLAN_PREFIX}last`;

/** A stored lease, task or intent. */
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
