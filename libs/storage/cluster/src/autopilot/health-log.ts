import type { Log } from '@coffer/kernel';
import { failureToleranceOf } from './autopilot-report.ts';
import type { JudgedServer } from './autopilot-view.ts';

/** Says in the log of the leader when a member becomes unwell, and when it is well again. */
export class HealthLog {
  readonly #log: Log;
  readonly #unwell = new Set<number>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Another term: this node has said nothing of anybody. */
  begin(): void {
    this.#unwell.clear();
  }

  note(servers: readonly JudgedServer[]): void {
    for (const { member, healthy, unheard, silentMs, lastIndex } of servers) {
      const { peer, nodeId } = member;
      const failureTolerance = (): number => failureToleranceOf(servers);
      if (healthy && this.#unwell.delete(peer))
        this.#log.info('a node is healthy again', { nodeId, failureTolerance: failureTolerance() });
      if (healthy || unheard || this.#unwell.has(peer)) continue;
      this.#unwell.add(peer);
      this.#log.warn('a node is unhealthy', { nodeId, silentMs, lastIndex, failureTolerance: failureTolerance() });
    }
  }
}
