import { StorageError } from './backend.ts';
import type { WriteBatch, WriteResult } from './backend.ts';
import { InmemBackend } from './inmem/inmem-backend.ts';
import { OptimisticTransactor } from './optimistic-transactor.ts';
import type { ParsingBackend } from './running-transaction.ts';

const ACTIVE = { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) as const };

const bytes = (value: string | number): Uint8Array => new TextEncoder().encode(String(value));
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);
const turns = async (count: number): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await new Promise((resolve) => setImmediate(resolve));
};

/** Chance with a seed (mulberry32). */
function seeded(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

class Store extends InmemBackend implements ParsingBackend {
  getParsed<T>(key: string, parse: (value: Uint8Array) => T): T | undefined {
    const value = this.get(key);
    return value && parse(value);
  }
}

/** As over a log: batches queue up and take effect later, in order; reads answer now or later; writes fail at times. */
class SlowStore extends Store {
  readonly applied: WriteBatch[] = [];
  readonly #queue: (() => Promise<void>)[] = [];
  readonly #chance: (below: number) => number;
  readonly #failEvery: number;
  #pumping = false;

  constructor(chance: (below: number) => number, failEvery = Number.POSITIVE_INFINITY) {
    super();
    this.#chance = chance;
    this.#failEvery = failEvery;
  }

  override get(key: string): Uint8Array | undefined {
    return this.#maybeLater(() => super.get(key));
  }

  override keys(range: { readonly from: string; readonly to: string; readonly limit?: number }): string[] {
    return this.#maybeLater(() => super.keys(range));
  }

  #maybeLater<T>(read: () => T): T {
    if (this.#chance(2) === 0) return read();
    // What is extended answers at once; what it stands for does not.
    return turns(this.#chance(3)).then(read) as never;
  }

  override write(batch: WriteBatch): Promise<WriteResult> {
    const { promise, resolve, reject } = Promise.withResolvers<WriteResult>();
    this.#queue.push(async () => {
      await turns(this.#chance(3));
      if (this.#chance(1000) < 1000 / this.#failEvery) {
        reject(new StorageError('disk', 'full'));
        return;
      }
      this.applied.push(batch);
      const result = await super.write(batch);
      await turns(this.#chance(2));
      resolve(result);
    });
    void this.#pump();
    return promise;
  }

  async #pump(): Promise<void> {
    if (this.#pumping) return;
    this.#pumping = true;
    for (let next = this.#queue.shift(); next; next = this.#queue.shift()) await next();
    this.#pumping = false;
  }
}

/** What a committed transaction read (which version of each key, by the writer's number) and wrote. */
interface Done {
  readonly id: number;
  readonly reads: Map<string, number>;
  readonly writes: readonly string[];
}

/**
 * Whether a serial order of all transactions explains what each read: the graph of who must come before whom (write to
 * read, read to overwrite, write to overwrite) has no cycle (Adya 1999, section 3.2).
 */
function isSerializable(done: readonly Done[], order: ReadonlyMap<string, readonly number[]>): boolean {
  const after = new Map<number, Set<number>>(done.map(({ id }) => [id, new Set()]));
  const edge = (from: number, to: number): void => {
    if (from !== to && from !== 0) after.get(from)?.add(to);
  };
  for (const writers of order.values()) writers.forEach((writer, at) => edge(writers[at - 1] ?? 0, writer));
  for (const { id, reads } of done) {
    for (const [key, writer] of reads) {
      edge(writer, id);
      const writers = order.get(key) ?? [];
      const next = writers[writer === 0 ? 0 : writers.indexOf(writer) + 1];
      if (next !== undefined) edge(id, next);
    }
  }
  const state = new Map<number, 'open' | 'closed'>();
  const hasCycle = (id: number): boolean => {
    if (state.get(id) === 'closed') return false;
    if (state.get(id) === 'open') return true;
    state.set(id, 'open');
    const found = [...(after.get(id) ?? [])].some(hasCycle);
    state.set(id, 'closed');
    return found;
  };
  return !done.some(({ id }) => hasCycle(id));
}

async function randomRun(seed: number): Promise<boolean> {
  const chance = seeded(seed);
  const store = new SlowStore(chance, 20);
  const transactor = new OptimisticTransactor(store, ACTIVE);
  const done: Done[] = [];
  const one = async (id: number): Promise<void> => {
    await turns(chance(10));
    const result = transactor.run(async (tx) => {
      const reads = new Map<string, number>();
      const writes: string[] = [];
      for (let step = chance(5); step >= 0; step--) {
        const key = `k/${String(chance(4))}`;
        if (chance(5) < 3) {
          if (!writes.includes(key)) reads.set(key, Number(text(await tx.get(key))));
        } else {
          tx.put(key, bytes(id));
          writes.push(key);
        }
        if (chance(4) === 0) await turns(chance(3));
      }
      return { id, reads, writes };
    });
    try {
      done.push(await result);
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'disk') throw error;
    }
  };
  await Promise.all(Array.from({ length: 40 }, (_, index) => one(index + 1)));
  const order = new Map<string, number[]>();
  for (const { ops } of store.applied) {
    for (const op of ops)
      if (op.kind === 'put') order.set(op.key, [...(order.get(op.key) ?? []), Number(text(op.value))]);
  }
  return isSerializable(done, order);
}

describe('random transactions at once', () => {
  it('are worth some serial order', async () => {
    for (let seed = 1; seed <= 150; seed++) {
      if (!(await randomRun(seed))) throw new Error(`no serial order for seed ${String(seed)}`);
    }
  });

  it('would be told from those that are not', () => {
    const skew: Done[] = [
      { id: 1, reads: new Map([['b', 0]]), writes: ['a'] },
      { id: 2, reads: new Map([['a', 0]]), writes: ['b'] },
    ];
    const order = new Map([
      ['a', [1]],
      ['b', [2]],
    ]);
    expect(isSerializable(skew, order)).toBe(false);
    expect(isSerializable(skew.slice(0, 1), order)).toBe(true);
  });
});
