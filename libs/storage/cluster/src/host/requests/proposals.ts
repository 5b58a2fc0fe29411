import { StorageError, refuseKeys } from '@coffer/storage';
import type { Epoch, WriteBatch, WriteOp, WriteResult } from '@coffer/storage';
import { encodeBatch } from '../../disk/payload.codec.ts';
import { notActive } from '../node-errors.ts';
import type { PendingWrites } from './pending-writes.ts';
import type { RaftSession } from '../raft-session.ts';

/**
 * The largest batch, unless `max_entry_size` is larger. A batch is one log entry and so one message, of which every
 * release accepts 64 MiB. Changing the members of a group writes about 800 bytes for each.
 */
const BATCH_BYTES_MAX = 32 << 20;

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
  #pendingBytes = 0;

  constructor(node: ProposingNode) {
    this.#node = node;
  }

  /** The size of the entries that are proposed and not yet applied. */
  get pendingBytes(): number {
    return this.#pendingBytes;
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
    const oversize = this.#refuseEntry(batch.ops, data);
    return oversize ? Promise.reject(oversize) : this.#queue(data, batch.epoch);
  }

  /** See `Backend.epochForWrite`; docs/internals/design/standbys.md has the argument. */
  epochForWrite(): Epoch | undefined {
    const session = this.#node.session();
    // The barrier of a node that is alone costs nothing.
    if (!session || session.newest) return undefined;
    return session.driver.sparesRound() && this.#node.isActive() ? this.#node.activeTerm() : undefined;
  }

  /** See `Backend.refuseSize`. */
  refuseSize(ops: readonly WriteOp[]): StorageError | undefined {
    return refuseKeys(ops) ?? this.#refuseEntry(ops, encodeBatch(ops));
  }

  /** `max_entry_size` limits each record, as in Vault, where each is an entry of its own. */
  #refuseEntry(ops: readonly WriteOp[], { length }: Uint8Array): StorageError | undefined {
    const { entryBytesMax } = this.#node;
    if (length <= entryBytesMax) return undefined;
    for (const op of ops) {
      const bytes = op.kind === 'put' ? Buffer.byteLength(op.key) + op.value.length : 0;
      if (bytes > entryBytesMax) return tooLarge(bytes, `${String(entryBytesMax)} (max_entry_size)`);
    }
    const batchBytesMax = Math.max(BATCH_BYTES_MAX, entryBytesMax);
    if (length <= batchBytesMax) return undefined;
    return tooLarge(length, `${String(batchBytesMax)} in one transaction, so make the change in several requests`);
  }

  /** An entry of the node's own. @throws StorageError `not-active` */
  async enter(data: Uint8Array, epoch = this.#node.activeTerm()): Promise<WriteResult> {
    const activeTerm = this.#node.activeTerm();
    if (this.#node.failure() !== undefined || activeTerm === 0 || epoch !== activeTerm) throw notActive();
    return await this.#queue(data, epoch);
  }

  #queue(data: Uint8Array, epoch: Epoch): Promise<WriteResult> {
    const applied = this.#node.writes.queue(data, epoch);
    const { length } = data;
    const settled = (): void => void (this.#pendingBytes -= length);
    this.#pendingBytes += length;
    applied.then(settled, settled);
    this.#node.session()?.driver.wake();
    return applied;
  }

  #refusal(batch: WriteBatch): StorageError | undefined {
    const failure = this.#node.failure();
    if (failure !== undefined) return new StorageError('disk', 'the disk of this node failed', { cause: failure });
    if (!this.#node.isActive()) return notActive();
    if (batch.epoch !== this.#node.activeTerm())
      return new StorageError('epoch-lost', 'leadership changed during the request; nothing was written');
    if (this.#isHeld) return new StorageError('epoch-lost', 'a snapshot restore is in progress; nothing was written');
    return refuseKeys(batch.ops);
  }
}

const tooLarge = (bytes: number, limit: string): StorageError =>
  new StorageError('too-large', `the write has ${String(bytes)} bytes: expected at most ${limit}; nothing was written`);
