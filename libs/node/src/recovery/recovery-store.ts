import { BarrierError, isWrappedEnvelope } from '@coffer/barrier';
import type { AesGcmBarrier } from '@coffer/barrier';
import type { RawStore } from '@coffer/core-system';
import { SerialQueue } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { WriteOp } from '@coffer/storage';
import type { NodeParts } from '../node-parts.ts';

/**
 * The store of a node in recovery mode. Reads ask no other node. The node leads for the time of one write only: left
 * running by mistake, it holds no lock that other nodes wait for.
 */
export class RecoveryStore implements RawStore {
  readonly isRoot = true;
  readonly #parts: Pick<NodeParts, 'backend' | 'ha' | 'cluster' | 'log'>;
  readonly #barrier: AesGcmBarrier;
  readonly #turns = new SerialQueue();

  constructor(parts: Pick<NodeParts, 'backend' | 'ha' | 'cluster' | 'log'>, barrier: AesGcmBarrier) {
    this.#parts = parts;
    this.#barrier = barrier;
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    this.#parts.log.info('reading', { path: key });
    try {
      return await this.#barrier.get(key);
    } catch (cause) {
      if (!(cause instanceof BarrierError) || !['corrupt', 'wrong-key'].includes(cause.code)) throw cause;
      throw new RequestError('internal', `failed to decrypt the value of "${key}": overwrite or delete it`, {
        cause,
      });
    }
  }

  async list(prefix: string): Promise<readonly string[]> {
    this.#parts.log.info('listing', { path: prefix });
    return this.#barrier.list(prefix);
  }

  async set(key: string, value: Uint8Array | undefined): Promise<undefined> {
    const { ha, log } = this.#parts;
    const op: WriteOp = value ? { kind: 'put', key, value } : { kind: 'delete', key };
    await this.whileLeading(async () => {
      if (value) await this.#keepWrapped(key);
      const state = ha.state();
      if (state.role !== 'active') throw new RequestError('standby');
      log.warn(value ? 'writing' : 'deleting', { path: key });
      await this.#barrier.write({ epoch: state.epoch, ops: [op] });
    });
    return undefined;
  }

  /** @throws as `ClusterPart.leadAlone` */
  whileLeading(work: () => Promise<void>): Promise<void> {
    const { cluster } = this.#parts;
    return this.#turns.take(async () => {
      try {
        await cluster?.leadAlone(this.#barrier);
        await work();
      } finally {
        await cluster?.disconnect();
      }
    });
  }

  /** No mount runs that would say whether the seal wraps its values: the value itself tells, or the mount's first. */
  async #keepWrapped(key: string): Promise<void> {
    const { backend } = this.#parts;
    const [prefix] = /^[^/]+\/[^/]+\//.exec(key) ?? [];
    if (prefix === undefined) return;
    // `0` follows `/`.
    const [first = key] = await backend.keys({ from: prefix, to: `${prefix.slice(0, -1)}0`, limit: 1 });
    const stored = [await backend.get(key), await backend.get(first)];
    if (stored.some((envelope) => envelope && isWrappedEnvelope(envelope))) this.#barrier.wrapBelow(prefix);
  }
}
