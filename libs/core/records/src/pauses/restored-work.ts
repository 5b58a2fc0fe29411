/* Tells the work that came with another cluster's snapshot from the work that has begun here since. */
import type { PauseSources } from '@coffer/core-api';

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
