import type { ClusterPauses } from './pauses.ts';

/** What disaster recovery replication asks of work that has effects outside of the cluster. */
export interface ExternalEffects extends ClusterPauses {
  /**
   * Why background work with such effects waits, if it does. `drill`: the state is a copy whose credentials are in use
   * elsewhere. `unverified`: another site may have been promoted while this one was down.
   */
  pause(): 'drill' | 'unverified' | undefined;
  /** Before an intent. @throws RequestError in a drill, and in strict mode while no secondary is connected */
  admit(): void;
  /** Waits until a secondary has all that was written so far. @throws RequestError in strict mode, if none confirms */
  confirm(): Promise<void>;
  /**
   * Whether a scheduled rotation may begin: no secondary is expected, or one confirms a write now.
   *
   * @param write commits something harmless, since a link that has just failed still counts as connected
   */
  mayRotate(write: () => Promise<void>): Promise<boolean>;
}
