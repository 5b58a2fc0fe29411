import type { CreatedToken } from '@coffer/core-api';
import { StorageError } from '@coffer/storage';
import type { Transaction } from '@coffer/storage';
import { TestStore } from '@coffer/testing';
import { childKey, encode, tokenKey } from './records.ts';
import { world } from './world.fixture.ts';

type World = ReturnType<typeof world>;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Each is the child of the one before. */
async function chain(w: World, length: number): Promise<readonly [CreatedToken, ...CreatedToken[]]> {
  const all: [CreatedToken, ...CreatedToken[]] = [await w.create()];
  while (all.length < length) all.push(await w.create({ parent: last(all).entry }));
  return all;
}
const last = (all: readonly CreatedToken[]): CreatedToken => all.at(-1) as CreatedToken;

/** Writes take a turn of the event loop, as on a disk; they wait while `gate.closed` is there. */
function slowWorld() {
  const w = world();
  const gate: { closed?: Promise<void> | undefined; after: number } = { after: Infinity };
  const write = w.store.write.bind(w.store);
  w.store.write = async (batch) => {
    const marks = batch.ops.some(({ kind, key }) => kind === 'put' && key.includes('/revoking/'));
    await (marks && gate.after-- <= 0 ? gate.closed : turn());
    return write(batch);
  };
  w.tokens.activate();
  return { ...w, gate };
}

describe('the revocation of a deep tree', () => {
  it('is over when its last token is, whoever works on that', async () => {
    const w = slowWorld();
    const all = await chain(w, 40);
    await w.tokens.revokeTree(all[0].entry.saltedId);
    expect(await w.tokens.lookup(last(all).token)).toBeUndefined();
    expect(w.store.keys({ from: '', to: '~' })).toEqual([]);
  });

  it('is so, too, when it is asked for again after a crash', async () => {
    const store = new TestStore();
    const first = world(store);
    const all = await chain(first, 10);
    store.writesLeft = 6;
    await expect(first.tokens.revokeTree(all[0].entry.saltedId)).rejects.toThrow();
    store.writesLeft = Infinity;
    first.tokens.stop();
    const { tokens } = world(store);
    await tokens.revokeTree(all[0].entry.saltedId);
    expect(await tokens.lookup(last(all).token)).toBeUndefined();
  });

  it.each([
    [10, 'permission denied'],
    [300, 'or more ancestors'],
  ])('lets a tree of %i grow no further, and others as ever', async (depth, refusal) => {
    const w = slowWorld();
    const [all, others] = [await chain(w, depth), await chain(w, 3)];
    const { promise, resolve } = Promise.withResolvers<undefined>();
    Object.assign(w.gate, { closed: promise, after: 2 });
    const revoked = w.tokens.revokeTree(all[0].entry.saltedId);
    while (w.gate.after >= 0) await turn();
    const [refused, made] = await Promise.allSettled(
      [all, others].map((each) => w.create({ parent: last(each).entry })),
    );
    expect([String((refused as PromiseRejectedResult).reason), made?.status]).toEqual([
      expect.stringContaining(refusal),
      'fulfilled',
    ]);
    resolve(undefined);
    await revoked;
  });

  it('is not held up by children that renew themselves without end', async () => {
    const w = slowWorld();
    const { entry } = await w.create();
    const children = await Promise.all(Array.from({ length: 40 }, () => w.create({ parent: entry })));
    let isOver = false;
    const renewing = children.map(async (child, at) => {
      const renew = async (tx: Transaction): Promise<unknown> => {
        const good = await w.tokens.inTransaction(tx, child.entry.saltedId);
        return good && w.tokens.extend(tx, good, 60);
      };
      if (at % 2 === 1) await turn();
      while (!isOver && (await w.transactor.run(renew)));
    });
    await w.tokens.revokeTree(entry.saltedId).finally(() => (isOver = true));
    await Promise.all(renewing);
    expect(w.store.keys({ from: '', to: '~' })).toEqual([]);
  });

  it('holds up no other that the next active node takes up', async () => {
    const w = world();
    const all = await Promise.all([1, 2, 3].map(() => w.create()));
    await w.transactor.run((tx) => all.forEach(({ entry }) => w.tokens.consume(tx, entry)));
    const begun = new Set<string>();
    w.leases.revokeByToken = (saltedId) => new Promise(() => begun.add(saltedId));
    w.tokens.activate();
    for (let count = 0; count < 20; count++) await turn();
    expect(begun.size).toBe(3);
  });

  it('ends where imported tokens are each other’s parents', async () => {
    const w = slowWorld();
    const all = await chain(w, 3);
    const [{ entry }, parent] = [all[0], last(all).entry.saltedId];
    await w.transactor.run((tx) => {
      tx.put(tokenKey(entry.saltedId), encode({ ...entry, parent }));
      tx.put(childKey(parent, entry.saltedId), new Uint8Array(0));
    });
    await w.tokens.revokeTree(entry.saltedId);
    const isLineage = (key: string): boolean => /\/(created|summary)\/|prune-lineage/.test(key);
    expect(w.store.keys({ from: '', to: '~' }).filter((key) => !isLineage(key))).toEqual([]);
  });
});

describe('a revocation that breaks off', () => {
  it.each([
    ['counts as done where the lead is lost, and no token of the tree is good', 'epoch-lost', true],
    ['fails where something else went wrong', 'disk', false],
  ] as const)('%s', async (_, code, isDone) => {
    const w = world();
    const all = await chain(w, 3);
    w.leases.revokeByToken = () => Promise.reject(new StorageError(code, 'it broke off'));
    const [{ status }] = await Promise.allSettled([w.tokens.revokeTree(all[0].entry.saltedId)]);
    expect([status === 'fulfilled', await w.tokens.lookup(last(all).token)]).toEqual([isDone, undefined]);
  });

  it('fails where the lead is lost, and a token below is still good', async () => {
    const w = world();
    const all = await chain(w, 3);
    const write = w.store.write.bind(w.store);
    let left = 2;
    w.store.write = (batch) => (left-- > 0 ? write(batch) : Promise.reject(new StorageError('epoch-lost', 'lost')));
    await expect(w.tokens.revokeTree(all[0].entry.saltedId)).rejects.toThrow('lost');
    expect(await w.tokens.lookup(last(all).token)).toBeDefined();
  });
});
