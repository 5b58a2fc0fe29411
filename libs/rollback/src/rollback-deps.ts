import type { AesGcmBarrier } from '@coffer/barrier';
import type { RaftNode } from '@coffer/cluster';
import type { PluginSource } from '@coffer/core-api';
import type { PartServices } from '@coffer/core-parts';
import type { Clock, Log, Random } from '@coffer/kernel';

/** What a comparison needs of the node whose state is replaced. */
export interface RollbackDeps {
  readonly raft: RaftNode;
  readonly barrier: AesGcmBarrier;
  readonly plugins: PluginSource;
  /** Undefined while sealed. */
  readonly services: () => PartServices | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}
