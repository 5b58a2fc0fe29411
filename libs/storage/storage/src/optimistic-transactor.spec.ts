import type { AppliedListener } from './backend.ts';
import { OptimisticTransactor } from './optimistic-transactor.ts';
import type { Transaction } from './transaction.ts';
import { ACTIVE, SlowStore, Store, bytes, seeded, text, turns } from './slow-store.fixture.ts';

async function increment(tx: Transaction, key: string): Promise<void> {
  tx.put(key, bytes(Number(text(await tx.get(key))) + 1));
}

describe('a transaction', () => {
  it('shows a guard the size that each commit replaces, and writes nothing that the guard rejects', async () => {
    const transactor = new OptimisticTransactor(new SlowStore(seeded(3)), ACTIVE);
    let total = 0;
    transactor.guard(async (tx) => {
      const growth = ((await tx.get('k'))?.length ?? 0) - ((await tx.storedSize('k')) ?? 0);
      return {
        check: () => {
          if (total + growth > 5) throw new Error('full');
        },
        committing: () => void (total += growth),
      };
    });
    const writes = [3, 9, 5, 1, 4].map((size) => transactor.run((tx) => tx.put('k', new Uint8Array(size))));
    expect((await Promise.allSettled(writes)).filter(({ status }) => status === 'rejected')).toHaveLength(1);
    expect(await transactor.run((tx) => tx.get('k'))).toHaveLength(total);
  });

  it('reads its own writes, in values, listings and ranges', async () => {
    const transactor = new OptimisticTransactor(new Store(), ACTIVE);
    await transactor.run((tx) => {
      for (const key of ['a/1', 'a/2', 'a/b/1', 'a/b/2', 'c/1']) tx.put(key, bytes(key));
    });
    await transactor.run(async (tx) => {
      tx.put('a/3', bytes('new'));
      tx.delete('a/1');
      tx.delete('a/b/1');
      expect(text(await tx.get('a/3'))).toBe('new');
      expect(await tx.get('a/1')).toBeUndefined();
      expect(await tx.getParsed('a/3', text)).toBe('new');
      expect(await tx.getParsed('a/1', text)).toBeUndefined();
      expect(await tx.list('a/')).toEqual(['2', '3', 'b/']);
      expect(await tx.list('a/', { after: '2', limit: 1 })).toEqual(['3']);
      tx.delete('a/b/2');
      expect(await tx.list('a/')).toEqual(['2', '3']);
      expect(await tx.list('')).toEqual(['a/', 'c/']);
      expect(await tx.keys({ from: 'a/', to: 'd', limit: 2 })).toEqual(['a/2', 'a/3']);
    });
    expect(await transactor.run((tx) => tx.list('a/'))).toEqual(['2', '3']);
  });

  it('writes nothing when it fails, and says why', async () => {
    const store = new Store();
    const transactor = new OptimisticTransactor(store, ACTIVE);
    const failing = (tx: Transaction): never => {
      tx.put('a', bytes(1));
      throw new Error('no');
    };
    await expect(transactor.run(failing)).rejects.toThrow('no');
    await expect(transactor.run((tx) => Promise.resolve().then(() => failing(tx)))).rejects.toThrow('no');
    expect(store.get('a')).toBeUndefined();
    expect(store.appliedIndex()).toBe(0);
  });

  it('writes on the active node only, under the epoch that it began in', async () => {
    const standby = new OptimisticTransactor(new Store(), { state: () => ({ role: 'standby' }) });
    expect(await standby.run((tx) => tx.epoch)).toBeUndefined();
    await expect(standby.run((tx) => tx.put('a', bytes(1)))).rejects.toMatchObject({ code: 'not-active' });
    let epoch = 1;
    const later = new OptimisticTransactor(new Store(), { state: () => ({ role: 'active', epoch, sinceMs: 0 }) });
    const lost = later.run(async (tx) => {
      await increment(tx, 'a');
      await turns(1);
    });
    epoch = 2;
    await lost;
    await expect(later.run((tx) => increment(tx, 'a'))).rejects.toMatchObject({ code: 'epoch-lost' });
  });

  it('hands on what the store says of a write that failed', async () => {
    const transactor = new OptimisticTransactor(new SlowStore(seeded(1), 1), ACTIVE);
    await expect(transactor.run((tx) => tx.put('a', bytes(1)))).rejects.toMatchObject({ code: 'disk' });
  });
});

describe('transactions at once', () => {
  it.each([1, 2, 3])('lose no update (1000 increments of one key, seed %d)', async (seed) => {
    const transactor = new OptimisticTransactor(new SlowStore(seeded(seed)), ACTIVE);
    await Promise.all(Array.from({ length: 1000 }, () => transactor.run((tx) => increment(tx, 'counter'))));
    expect(await transactor.run(async (tx) => text(await tx.get('counter')))).toBe('1000');
  });

  it('that begin together all run before one commits, and lose no update', async () => {
    const store = new Store();
    const transactor = new OptimisticTransactor(store, ACTIVE);
    const read: number[] = [];
    const add = (tx: Transaction): void => {
      const count = Number(text(tx.get('counter') as Uint8Array | undefined));
      read.push(count);
      tx.put('counter', bytes(count + 1));
    };
    await Promise.all([1, 2, 3].map(() => transactor.run(add)));
    expect(read.slice(0, 3)).toEqual([0, 0, 0]);
    expect(text(store.get('counter'))).toBe('3');
  });

  it('refuse write skew: two who each see the other on duty cannot both leave', async () => {
    for (let seed = 0; seed < 50; seed++) {
      const transactor = new OptimisticTransactor(new SlowStore(seeded(seed)), ACTIVE);
      await transactor.run((tx) => {
        tx.put('duty/a', bytes(1));
        tx.put('duty/b', bytes(1));
      });
      const leave = (who: string): Promise<void> =>
        transactor.run(async (tx) => {
          const onDuty = (await tx.keys({ from: 'duty/', to: 'duty0' })).length;
          if (onDuty > 1) tx.delete(who);
        });
      await Promise.all([leave('duty/a'), leave('duty/b')]);
      expect(await transactor.run((tx) => tx.list('duty/'))).toHaveLength(1);
    }
  });

  it('see phantoms: a key that is added to a range that was read', async () => {
    const transactor = new OptimisticTransactor(new Store(), ACTIVE);
    let attempts = 0;
    await transactor.run(async (tx) => {
      attempts++;
      const names = await tx.list('a/', { limit: 2 });
      if (attempts === 1) await transactor.run((other) => other.put('a/1', bytes(1)));
      tx.put('count', bytes(names.length));
    });
    expect([attempts, text(await transactor.run((tx) => tx.get('count')))]).toEqual([2, '1']);
  });

  it('are not disturbed by changes behind the page that they read', async () => {
    const transactor = new OptimisticTransactor(new Store(), ACTIVE);
    await transactor.run((tx) => {
      for (const key of ['a/1', 'a/2/x', 'a/3']) tx.put(key, bytes(1));
    });
    let attempts = 0;
    await transactor.run(async (tx) => {
      attempts++;
      await tx.list('a/', { limit: 2 });
      await tx.keys({ from: 'a/', to: 'a0', limit: 1 });
      await transactor.run((other) => other.put('a/4', bytes(1)));
      tx.put('done', bytes(1));
    });
    expect(attempts).toBe(1);
  });

  it('read one state: what was moved is never seen twice or not at all', async () => {
    const transactor = new OptimisticTransactor(new SlowStore(seeded(5)), ACTIVE);
    await transactor.run((tx) => tx.put('at/0', bytes('it')));
    const move = (from: number, to: number): Promise<void> =>
      transactor.run((tx) => {
        tx.delete(`at/${String(from)}`);
        tx.put(`at/${String(to)}`, bytes('it'));
      });
    const moving = (async () => {
      for (let place = 0; place < 60; place++) await move(place % 3, (place + 1) % 3);
    })();
    const looking = Array.from({ length: 300 }, async (_, index) => {
      await turns(index % 40);
      return transactor.run(async (tx) => {
        let found = 0;
        for (const place of [0, 1, 2]) if ((await tx.get(`at/${String(place)}`)) !== undefined) found++;
        return found;
      });
    });
    expect(new Set(await Promise.all(looking))).toEqual(new Set([1]));
    await moving;
  });

  it('do not let an error out that comes from a state that never was', async () => {
    const transactor = new OptimisticTransactor(new Store(), ACTIVE);
    let attempts = 0;
    const sum = await transactor.run(async (tx) => {
      attempts++;
      const first = await tx.get('a');
      if (attempts === 1) {
        await transactor.run((other) => {
          other.put('a', bytes(1));
          other.put('b', bytes(1));
        });
      }
      const second = await tx.get('b');
      if ((first === undefined) !== (second === undefined)) throw new Error('torn');
      return text(first) + text(second);
    });
    expect([attempts, sum]).toEqual([2, '11']);
  });

  it('go on while other commits are always under way', async () => {
    const transactor = new OptimisticTransactor(new SlowStore(seeded(9)), ACTIVE);
    let stop = false;
    const others = Array.from({ length: 8 }, async (_, index) => {
      while (!stop) await transactor.run((tx) => tx.put(`other/${String(index)}`, bytes(1)));
    });
    await Promise.all(Array.from({ length: 20 }, () => transactor.run((tx) => increment(tx, 'counter'))));
    stop = true;
    await Promise.all(others);
    expect(await transactor.run(async (tx) => text(await tx.get('counter')))).toBe('20');
  });

  it('let a slow one through among quick ones that change what it reads', async () => {
    const transactor = new OptimisticTransactor(new SlowStore(seeded(11)), ACTIVE);
    let stop = false;
    const quick = Array.from({ length: 4 }, async () => {
      while (!stop) await transactor.run((tx) => increment(tx, 'hot'));
    });
    let attempts = 0;
    await transactor.run(async (tx) => {
      attempts++;
      const value = await tx.get('hot');
      await turns(30);
      tx.put('hot', value ?? bytes(0));
    });
    stop = true;
    await Promise.all(quick);
    expect(attempts).toBeLessThan(6);
  });

  it('give up after so many attempts, and say that it was a conflict', async () => {
    const store = new Store();
    const transactor = new OptimisticTransactor(store, ACTIVE);
    const hopeless = transactor.run(async (tx) => {
      await increment(tx, 'a');
      // Another node's writes know no queue.
      await store.write({ epoch: 1, ops: [{ kind: 'put', key: 'a', value: bytes(1) }] });
    });
    await expect(hopeless).rejects.toMatchObject({ name: 'StorageError', code: 'conflict' });
    await transactor.run((tx) => increment(tx, 'a'));
  });

  it('are overtaken when everything is replaced', async () => {
    let tell: AppliedListener = () => undefined;
    const store = new (class extends Store {
      override subscribe(listener: AppliedListener): () => void {
        tell = listener;
        return super.subscribe(listener);
      }
    })();
    const transactor = new OptimisticTransactor(store, ACTIVE);
    let attempts = 0;
    await transactor.run(async (tx) => {
      await increment(tx, 'a');
      if (++attempts === 1) tell({ index: 5, keys: [], everything: true });
    });
    expect(attempts).toBe(2);
  });

  it('remember no more changes than fit, and count as overtaken by what was forgotten', async () => {
    const transactor = new OptimisticTransactor(new Store(), ACTIVE);
    let attempts = 0;
    let remembered = 0;
    await transactor.run(async (tx) => {
      attempts++;
      await tx.get('a');
      await tx.get('b');
      for (let batch = 0; attempts === 1 && batch < 30; batch++) {
        await transactor.run((other) => {
          for (let key = 0; key < 10_000; key++) other.put(`k/${String(batch)}/${String(key)}`, bytes(1));
        });
        remembered = Math.max(remembered, transactor.changesRemembered);
      }
    });
    expect(attempts).toBe(2);
    expect(remembered).toBeGreaterThan(60_000);
    expect(remembered).toBeLessThan(160_000);
    expect(transactor.changesRemembered).toBe(0);
  });
});

describe('a transactor that was closed', () => {
  it('commits nothing and vouches for nothing that was read, but lets end what did neither', async () => {
    const store = new Store();
    const transactor = new OptimisticTransactor(store, ACTIVE);
    let go: () => void = () => undefined;
    const gate = new Promise<void>((resolve) => (go = resolve));
    const writes = transactor.run(async (tx) => {
      await gate;
      tx.put('a', bytes(1));
    });
    const reads = transactor.run(async (tx) => {
      const value = await tx.get('a');
      await gate;
      return value;
    });
    const neither = transactor.run(async () => {
      await gate;
      return 'done';
    });
    transactor.close();
    go();
    await expect(writes).rejects.toMatchObject({ code: 'epoch-lost' });
    await expect(reads).rejects.toMatchObject({ code: 'epoch-lost' });
    expect(await neither).toBe('done');
    expect(await store.get('a')).toBeUndefined();
    await expect(transactor.run(() => 1)).rejects.toMatchObject({ code: 'epoch-lost' });
  });
});

describe('a transaction that runs again', () => {
  function setUp() {
    const timers = new Set<{ leftMs: number; run: () => void }>();
    const after = (leftMs: number, run: () => void) => {
      const timer = { leftMs, run };
      timers.add(timer);
      return () => void timers.delete(timer);
    };
    const passSecond = async () => {
      for (const timer of [...timers]) if ((timer.leftMs -= 1000) === 0) timer.run();
      await new Promise(setImmediate);
    };
    return { transactor: new OptimisticTransactor(new Store(), ACTIVE, { after }), after, passSecond };
  }

  it('blocks neither a transaction that it waits for, nor other writers that read the contended key', async () => {
    const { transactor, passSecond } = setUp();
    const writeAs = (key: string) => transactor.run(async (tx) => tx.put(key, bytes(text(await tx.get('token')))));
    const finished: string[] = [];
    let attempts = 0;
    const outer = transactor.run(async (tx) => {
      await Promise.all([tx.get('token'), tx.get('policy')]);
      await (++attempts === 1 ? transactor.run((other) => increment(other, 'token')) : writeAs('last-use'));
    });
    void outer.then(() => finished.push('outer'));
    await passSecond();
    void writeAs('secret').then(() => finished.push('other'));
    await passSecond();
    expect(finished.sort()).toEqual(['other', 'outer']);
  });

  it('commits although it takes seconds, and others keep writing its key', async () => {
    const { transactor, after, passSecond } = setUp();
    void transactor.run(async (tx) => {
      await increment(tx, 'hot');
      await new Promise<void>((resolve) => after(3000, resolve));
      tx.put('slow', bytes('done'));
    });
    for (let second = 0; second < 14; second++) {
      void transactor.run((tx) => increment(tx, 'hot'));
      await passSecond();
    }
    expect(text(await transactor.run((tx) => tx.get('slow')))).toBe('done');
  });
});
