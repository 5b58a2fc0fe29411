import type { ClusterPauses } from './pauses.ts';

/** What disaster recovery replication asks of work that has effects outside of the cluster. */
export interface ExternalEffects extends ClusterPauses {
  /** Before an intent. @throws RequestError in strict mode while no secondary is connected */
  admit(): void;
  /** Waits until a secondary has all that was written so far. @throws RequestError in strict mode, if none confirms */
  confirm(): Promise<void>;
  /**
   * Whether no secondary is expected, or one confirms a write now.
   *
   * @param write commits something harmless, since a link that has just failed still counts as connected
   */
  probeSecondary(write: () => Promise<void>): Promise<boolean>;
}
