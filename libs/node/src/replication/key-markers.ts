import type { RaftNode } from '@coffer/cluster';
import { EMPTY } from '@coffer/core-scheduler';
import type { Clock, Random } from '@coffer/kernel';
import { Conditions, SITE_PREFIX } from '@coffer/replication';
import type { AppliedBatch, WriteOp } from '@coffer/storage';

/** By mount uuid and a random name. */
const MARKERS = `${SITE_PREFIX}unconfirmed/`;

/** A write of key material that no secondary has confirmed. */
export interface KeyMarker {
  readonly key: string;
  /** Of its batch, or a later one. */
  readonly index: number;
  /** When this node learned of it, by the monotonic clock. */
  readonly sinceMs: number;
}

/**
 * A new key is in use on every node as soon as it is committed. So its batch carries a marker, which the active node
 * deletes once a secondary has the key. Standbys and the next leader know by it which responses must wait.
 */
export class KeyMarkers {
  readonly #raft: RaftNode;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #markers = new Map<string, KeyMarker>();
  readonly #changed: Conditions;

  constructor({ raft, clock, random }: { readonly raft: RaftNode; readonly clock: Clock; readonly random: Random }) {
    this.#raft = raft;
    this.#clock = clock;
    this.#random = random;
    this.#changed = new Conditions(clock);
  }

  get all(): readonly KeyMarker[] {
    return [...this.#markers.values()];
  }

  of(mountUuid: string): readonly KeyMarker[] {
    return this.#markers.size === 0 ? [] : this.all.filter(({ key }) => key.startsWith(`${MARKERS}${mountUuid}/`));
  }

  newOp(mountUuid: string): WriteOp {
    return { kind: 'put', key: `${MARKERS}${mountUuid}/${this.#random.uuid()}`, value: EMPTY };
  }

  /** Before the services start on a state. */
  async load(): Promise<void> {
    const stored = await this.#raft.keys({ from: MARKERS, to: `${MARKERS}\u{10ffff}` });
    this.applied({ index: this.#raft.appliedIndex(), keys: [...this.#markers.keys(), ...stored] });
  }

  /** @returns whether the batch has markers */
  applied({ keys, index }: AppliedBatch): boolean {
    const changed = keys.filter((key) => key.startsWith(MARKERS));
    for (const key of changed) {
      if (this.#raft.get(key) === undefined) this.#markers.delete(key);
      else this.#markers.set(key, { key, index, sinceMs: this.#clock.monotonicMs() });
    }
    if (changed.length > 0) this.#changed.notify();
    return changed.length > 0;
  }

  /** @returns whether the active node deleted them in time */
  released(markers: readonly KeyMarker[], withinMs: number): Promise<boolean> {
    return this.#changed.until(() => markers.every(({ key }) => !this.#markers.has(key)), withinMs);
  }
}
