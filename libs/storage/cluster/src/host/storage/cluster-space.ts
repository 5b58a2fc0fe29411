import type { Clock } from '@coffer/kernel';
import type { SpaceShortage } from '@coffer/storage';
import type { LogStore } from '../../disk/log-store.ts';
import type { Echo } from '../members/echoes.ts';
import { WRITE_AMPLIFICATION, type SpaceReport } from './disk-space.ts';

/** A standby that has not reported for so long is down, and stores nothing. */
const REPORT_MS_MAX = 10_000;

type Heartbeat = Pick<Echo, 'space' | 'appliedIndex' | 'atMs'>;

export interface ClusterSpaceHost {
  readonly nodeId: string;
  readonly clock: Pick<Clock, 'nowMs'>;
  own(): SpaceReport | undefined;
  /** Node IDs, this node's included. */
  voters(): readonly string[];
  heartbeats(): ReadonlyMap<string, Heartbeat>;
  log(): Pick<LogStore, 'writtenBytes' | 'bytesAfter'> | undefined;
  /** Proposed, and not yet applied. */
  pendingBytes(): number;
}

interface Standby {
  readonly nodeId: string;
  readonly space: SpaceReport;
  /** How much of this node's `writtenBytes` the report covers. */
  readonly coveredBytes: number;
}

/** Every voter stores every write, so the one with the least space decides whether the cluster may grow. */
export class ClusterSpace {
  readonly #host: ClusterSpaceHost;
  readonly #covered = new WeakMap<Heartbeat, number>();
  #standbys: readonly Standby[] = [];

  constructor(host: ClusterSpaceHost) {
    this.#host = host;
  }

  /** Takes in the standbys' reports. Called with each tick. */
  tick(): void {
    const host = this.#host;
    const log = host.log();
    if (!log) return;
    const voters = host.voters();
    const live = [...host.heartbeats()].filter(
      ([nodeId, { atMs }]) => voters.includes(nodeId) && host.clock.nowMs() - atMs < REPORT_MS_MAX,
    );
    // Storing less cannot save a node that other files have filled. A quorum goes on without it, as after a crash.
    const viable = live.filter(([, { space }]) => !space?.isFilledByOthers);
    this.#standbys = (viable.length + 1 > voters.length / 2 ? viable : live).flatMap(([nodeId, heartbeat]) => {
      const { space, appliedIndex } = heartbeat;
      if (!space) return [];
      const coveredBytes = this.#covered.get(heartbeat) ?? log.writtenBytes - log.bytesAfter(appliedIndex);
      this.#covered.set(heartbeat, coveredBytes);
      return [{ nodeId, space, coveredBytes }];
    });
  }

  /** See `Backend.spaceShortage`. */
  shortage(bytes: number, scope: 'cluster' | 'node' = 'cluster'): SpaceShortage | undefined {
    const host = this.#host;
    const comingBytes = bytes + host.pendingBytes();
    const writtenBytes = host.log()?.writtenBytes ?? 0;
    const own = host.own();
    let worst = own && shortageOf(host.nodeId, own, comingBytes);
    if (scope === 'node') return worst;
    for (const { nodeId, space, coveredBytes } of this.#standbys) {
      const found = shortageOf(nodeId, space, comingBytes + Math.max(0, writtenBytes - coveredBytes));
      if (found && found.reserveLeft < (worst?.reserveLeft ?? 1)) worst = found;
    }
    return worst;
  }
}

function shortageOf(nodeId: string, space: SpaceReport, comingBytes: number): SpaceShortage | undefined {
  const { reserveBytes } = space;
  const freeBytes = Math.max(0, space.freeBytes - comingBytes * WRITE_AMPLIFICATION);
  return freeBytes < reserveBytes ? { nodeId, reserveBytes, reserveLeft: freeBytes / reserveBytes } : undefined;
}
