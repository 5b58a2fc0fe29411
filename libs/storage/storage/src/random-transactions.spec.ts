import { StorageError } from './backend.ts';
import { OptimisticTransactor } from './optimistic-transactor.ts';
import { ACTIVE, SlowStore, bytes, seeded, text, turns } from './slow-store.fixture.ts';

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
