import { StorageError, refuseKeys } from '@coffer/storage';
import type { Epoch, WriteBatch, WriteOp, WriteResult } from '@coffer/storage';
import { encodeBatch } from '../disk/payload.codec.ts';
import { notActive } from './node-errors.ts';
import type { PendingWrites } from './pending-writes.ts';
import type { RaftSession } from './raft-session.ts';

export interface ProposingNode {
  readonly writes: PendingWrites;
  readonly entryBytesMax: number;
  /** Why the disk of this node does not work. */
  readonly failure: () => StorageError | undefined;
  readonly isActive: () => boolean;
  /** 0 while this node does not lead. */
  readonly activeTerm: () => Epoch;
  readonly session: () => Pick<RaftSession, 'driver' | 'newest'> | undefined;
}

/** What this node proposes to the log while it leads: batches of clients, and entries of its own. */
export class Proposals {
  readonly #node: ProposingNode;
  #isHeld = false;

  constructor(node: ProposingNode) {
    this.#node = node;
  }

  /** While another state is about to take the place of the present one, nothing is written to that. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
  }

  /** See `Backend.write`. */
  write(batch: WriteBatch): Promise<WriteResult> {
    const refusal = this.#refusal(batch);
    if (refusal !== undefined) return Promise.reject(refusal);
    const data = encodeBatch(batch.ops);
    const tooLarge = this.#refuseEntry(data);
    return tooLarge ? Promise.reject(tooLarge) : this.#queue(data, batch.epoch);
  }

  /** See `Backend.epochForWrite`; docs/design/standbys.md has the argument. */
  epochForWrite(): Epoch | undefined {
    const session = this.#node.session();
    // The barrier of a node that is alone costs nothing.
    if (!session || session.newest) return undefined;
    return session.driver.sparesRound() && this.#node.isActive() ? this.#node.activeTerm() : undefined;
  }

  /** See `Backend.refuseSize`. */
  refuseSize(ops: readonly WriteOp[]): StorageError | undefined {
    return refuseKeys(ops) ?? this.#refuseEntry(encodeBatch(ops));
  }

  #refuseEntry({ length }: Uint8Array): StorageError | undefined {
    const { entryBytesMax } = this.#node;
    if (length <= entryBytesMax) return undefined;
    const text = `the write has ${String(length)} bytes: expected at most ${String(entryBytesMax)} (max_entry_size)`;
    return new StorageError('too-large', `${text}; nothing was written`);
  }

  /** An entry of the node's own. @throws StorageError `not-active` */
  async enter(data: Uint8Array, epoch = this.#node.activeTerm()): Promise<WriteResult> {
    const activeTerm = this.#node.activeTerm();
    if (this.#node.failure() !== undefined || activeTerm === 0 || epoch !== activeTerm) throw notActive();
    return await this.#queue(data, epoch);
  }

  #queue(data: Uint8Array, epoch: Epoch): Promise<WriteResult> {
    const applied = this.#node.writes.queue(data, epoch);
    this.#node.session()?.driver.wake();
    return applied;
  }

  #refusal(batch: WriteBatch): StorageError | undefined {
    const failure = this.#node.failure();
    if (failure !== undefined) return new StorageError('disk', 'the disk of this node failed', { cause: failure });
    if (!this.#node.isActive()) return notActive();
    if (batch.epoch !== this.#node.activeTerm())
      return new StorageError('epoch-lost', 'this was judged under an earlier epoch; nothing was written');
    if (this.#isHeld) return new StorageError('epoch-lost', 'the state is being replaced; nothing was written');
    return refuseKeys(batch.ops);
  }
}
