import { createServer, request as httpRequest } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Group, RemoteStore } from '@coffer/storage-remote';

/** A database that speaks HTTP, and how to open stores in it. */
export interface DatabaseUnderTest {
  readonly name: string;
  url(): string;
  /** @param url of the database, or of what stands before it */
  make(path: string, url: string): RemoteStore;
  /** Whether a request puts a large group into effect. */
  namesStaged(path: string, body: string): boolean;
}

export const groupOf = (
  epoch: number,
  after: number,
  changes: readonly (readonly [string, string | undefined])[],
): Group => ({
  id: crypto.randomUUID(),
  epoch,
  after,
  batches: [changes.map(([key]) => key)],
  changes: new Map(changes.map(([key, text]) => [key, text === undefined ? undefined : Buffer.from(text)])),
});

const many = (count: number, text: string): (readonly [string, string])[] =>
  Array.from({ length: count }, (_, index) => [`many/${String(index).padStart(4, '0')}`, text] as const);

const text = async (store: RemoteStore, key: string): Promise<string | undefined> => {
  const { value } = await store.get(key);
  return value && Buffer.from(value).toString();
};

/** What holds for every `RemoteStore`, whoever uses it. */
export function describeRemoteStore(database: DatabaseUnderTest): void {
  const stores: RemoteStore[] = [];
  const proxies: Server[] = [];

  afterEach(async () => {
    for (const store of stores.splice(0)) await store.close();
    for (const proxy of proxies.splice(0)) proxy.close();
  });

  async function open(path: string, url = database.url()): Promise<RemoteStore> {
    const store = database.make(path, url);
    stores.push(store);
    await store.open();
    return store;
  }

  /** Passes requests on until one fits; answers that one, and refuses all others from then on: the node has died. */
  async function proxyUntil(fits: (body: string) => boolean): Promise<string> {
    let dead = false;
    const proxy = createServer((incoming, outgoing) => {
      const parts: Buffer[] = [];
      incoming.on('data', (part: Buffer) => parts.push(part));
      incoming.on('end', () => {
        if (dead) {
          incoming.socket.destroy();
          return;
        }
        const body = Buffer.concat(parts);
        dead = fits(body.toString());
        const onward = httpRequest(
          new URL(incoming.url ?? '/', database.url()),
          { method: incoming.method, headers: incoming.headers },
          (answer) => {
            outgoing.writeHead(answer.statusCode ?? 500, answer.headers);
            answer.pipe(outgoing);
          },
        );
        onward.on('error', () => incoming.socket.destroy());
        onward.end(body);
      });
    });
    proxies.push(proxy);
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${String((proxy.address() as AddressInfo).port)}`;
  }

  describe(`a store in ${database.name}`, () => {
    it('refuses what was sent under an epoch that is over, large or small, and writes none of it', async () => {
      const [former, present] = [await open('fenced/'), await open('fenced/')];
      await former.claim(1);
      expect(await former.commit(groupOf(1, 0, [['a', 'one']]))).toBe(true);
      expect(await present.claim(2)).toEqual({ epoch: 2, index: 1 });
      expect(await former.commit(groupOf(1, 1, [['a', 'two']]))).toBe(false);
      expect(await former.commit(groupOf(1, 1, many(300, 'two')))).toBe(false);
      expect(await text(present, 'a')).toBe('one');
      expect((await present.keys({ from: 'many/', to: 'many0' })).value).toEqual([]);
      expect(await former.claim(1)).toEqual({ epoch: 2, index: 1 });
    });

    it('writes a group once, however often it is sent, and knows it afterwards', async () => {
      const store = await open('once/');
      await store.claim(1);
      for (const [after, sent] of [groupOf(1, 0, [['a', 'one']]), groupOf(1, 1, many(300, 'x'))].entries()) {
        expect(await store.holds(sent)).toBe(false);
        expect([await store.commit(sent), await store.commit(sent)]).toEqual([true, false]);
        expect(await store.holds(sent)).toBe(true);
        expect((await store.feed(after)).groups).toEqual([{ first: after + 1, id: sent.id, batches: sent.batches }]);
      }
    });

    it('finds a group in the feed by any of its batches, as a starting node does with the newest', async () => {
      const store = await open('within/');
      await store.claim(1);
      const batches = Array.from({ length: store.limits.keysAtOnce }, () => ['a']);
      const sent = [0, batches.length].map((after) => ({ ...groupOf(1, after, [['a', 'b']]), batches }));
      for (const group of sent) await store.commit(group);
      const idsAfter = async (after: number): Promise<string[]> => (await store.feed(after)).groups.map(({ id }) => id);
      expect((await idsAfter(1))[0]).toBe(sent[0]?.id);
      expect(await idsAfter(2 * batches.length - 1)).toEqual([sent[1]?.id]);
    });

    it('forgets what the feed held long ago, and nothing later', async () => {
      const store = await open('trimmed/');
      await store.claim(1);
      const batches = Array.from({ length: 5000 }, () => ['a']);
      const sent = [0, 5000, 10_000].map((after) => ({ ...groupOf(1, after, [['a', 'b']]), batches }));
      for (const group of sent) expect(await store.commit(group)).toBe(true);
      await store.trim(9000);
      expect(await Promise.all(sent.map((group) => store.holds(group)))).toEqual([false, true, true]);
      expect((await store.feed(10_000)).groups.map(({ first }) => first)).toEqual([10_001]);
    });

    it('takes a group that no transaction could hold as a whole', async () => {
      const store = await open('large/');
      await store.claim(1);
      expect(await store.commit(groupOf(1, 0, many(1000, 'v'.repeat(4000))))).toBe(true);
      expect((await store.keys({ from: '', to: 'z' })).value).toHaveLength(1000);
      expect(await text(store, 'many/0999')).toBe('v'.repeat(4000));
      const gone = many(1000, '').map(([key]) => [key, undefined] as const);
      expect(await store.commit(groupOf(1, 1, gone))).toBe(true);
      expect((await store.keys({ from: '', to: 'z' })).value).toEqual([]);
    });

    it('shows nothing of a large group that its writer did not end, until the next one has', async () => {
      const path = 'crash/';
      const other = await open(path);
      await other.claim(1);
      await other.commit(groupOf(1, 0, many(300, 'before')));
      const dying = await open(path, await proxyUntil((body) => database.namesStaged(path, body)));
      await expect(dying.commit(groupOf(1, 1, many(300, 'after')))).rejects.toMatchObject({ name: 'Unreachable' });
      expect(await other.head()).toEqual({ epoch: 1, index: 2 });
      const early = await Promise.race([
        other.get('many/0000').then(() => 'shown'),
        new Promise((resolve) => setTimeout(() => resolve('held back'), 300)),
      ]);
      expect(early).toBe('held back');
      const read = other.get('many/0299');
      expect(await other.claim(2)).toEqual({ epoch: 2, index: 2 });
      expect(Buffer.from((await read).value ?? []).toString()).toBe('after');
      for (const key of ['many/0000', 'many/0150', 'many/0299']) expect(await text(other, key)).toBe('after');
      expect(await other.commit(groupOf(2, 2, [['a', 'b']]))).toBe(true);
    });

    it('leaves a folder as one name, however much it holds, and goes through pages of one state', async () => {
      const store = await open('folders/');
      await store.claim(1);
      const keys = Array.from({ length: 700 }, (_, index) => `f/${String(index % 3)}/${String(index)}`);
      await store.commit(groupOf(1, 0, [...keys.map((key) => [key, 'x'] as const), ['f/leaf', 'x']]));
      expect((await store.list('f/', {})).value).toEqual(['0/', '1/', '2/', 'leaf']);
      expect((await store.list('f/', { after: '0/', limit: 2 })).value).toEqual(['1/', '2/']);
      expect((await store.list('f/1/', {})).value).toHaveLength(233);
    });
  });
}
