import { InmemBackend } from '@coffer/storage';
import type { WriteBatch } from '@coffer/storage';
import { HostStore, JOURNAL_KEY } from './host-store.ts';
import { MemoryHost } from './memory-host.fixture.ts';

const batch = (value: string, ...keys: string[]): WriteBatch => ({
  epoch: 1,
  ops: keys.map((key) => ({ kind: 'put', key, value: Buffer.from(value) })),
});

const read = (store: HostStore, ...keys: string[]): Promise<string[]> =>
  Promise.all(keys.map(async (key) => Buffer.from((await store.get(key)) ?? '-').toString()));

describe("the server's storage as a store", () => {
  describe.each(['the same process', 'the next process'])('in %s', (which) => {
    it.each([0, 1, 2, 3, 4])('shows all or nothing of a batch that failed after %d writes', async (writes) => {
      const host = new MemoryHost();
      const store = new HostStore(host.call);
      await store.write(batch('old', 'a', 'c'));
      host.writesLeft = writes;
      const ops = [...batch('new', 'a', 'b').ops, { kind: 'delete', key: 'c' } as const];
      await expect(store.write({ epoch: 1, ops })).rejects.toThrow('the disk is full');
      const next = which === 'the same process' ? store : new HostStore(host.call);
      if (writes > 0) await expect(next.get('a')).rejects.toThrow('the disk is full');
      host.writesLeft = Number.POSITIVE_INFINITY;
      expect(await read(next, 'a', 'b', 'c')).toEqual(writes === 0 ? ['old', '-', 'old'] : ['new', 'new', '-']);
      expect(host.stored.has(JOURNAL_KEY)).toBe(false);
    });
  });

  it('lets no read see a part of a batch', async () => {
    const store = new HostStore(new MemoryHost().call);
    const written = store.write(batch('new', 'a', 'b'));
    const seen: Promise<string[]>[] = [];
    for (let turn = 0; turn < 60; turn++, await Promise.resolve()) seen.push(read(store, 'a', 'b'));
    await written;
    for (const [a, b] of await Promise.all(seen)) expect(a).toBe(b);
  });

  it.each(['a/../b', 'a..b', 'a//b', 'a/', 'a/./b', 'a\u0000', 'a\u2028', 'x'.repeat(241), 'abc/'.repeat(200) + 'x'])(
    'writes nothing of a batch with the key %j',
    async (key) => {
      const host = new MemoryHost();
      const store = new HostStore(host.call);
      await expect(store.write(batch('v', 'fine', key))).rejects.toMatchObject({ status: 400 });
      expect(await store.get(key)).toBeUndefined();
      await store.write({ epoch: 1, ops: [{ kind: 'delete', key }] });
      expect(host.stored.size).toBe(0);
    },
  );

  it('has the pages and ranges of any other store', async () => {
    const keys = ['b/2', 'a', 'a/b/c', 'a/b', 'a-b', 'a0', 'a/b0', 'b/1', 'é', 'b/3/x'];
    const [ours, reference] = [new HostStore(new MemoryHost().call), new InmemBackend()];
    for (const store of [ours, reference]) await store.write(batch('', ...keys));
    const bounds = ['', 'a/', 'a/b/', 'b/', 'b0', '\u{10ffff}', ...keys];
    for (const from of bounds)
      for (const limit of [2, 100]) {
        for (const to of bounds)
          expect(await ours.keys({ from, to, limit })).toEqual(reference.keys({ from, to, limit }));
        for (const prefix of ['', 'a/', 'b/'])
          expect(await ours.list(prefix, { after: from, limit })).toEqual(
            reference.list(prefix, { after: from, limit }),
          );
      }
  });
});
