import { silentLog, systemClock } from '@coffer/kernel';
import { etcdLock, etcdStore } from '@coffer/storage-remote';
import type { RemoteStore } from '@coffer/storage-remote';
import { runEtcd } from '../../databases/index.ts';
import type { RunningEtcd } from '../../databases/index.ts';
import { describeRemoteStore, groupOf } from './remote-store.contract.ts';

let server: RunningEtcd;
const stores: RemoteStore[] = [];

beforeAll(async () => {
  server = await runEtcd();
});

afterEach(async () => {
  for (const store of stores.splice(0)) await store.close();
});

afterAll(() => server.program.remove());

const storeAt = (path: string, address: string): RemoteStore =>
  etcdStore({ addresses: [address], path, requestMsMax: 30_000 }, systemClock, silentLog);

async function open(path: string): Promise<RemoteStore> {
  const store = storeAt(path, server.url);
  stores.push(store);
  await store.open();
  return store;
}

describeRemoteStore({
  name: 'etcd',
  url: () => server.url,
  make: (path, url) => storeAt(`/${path}`, url),
  namesStaged: (path, body) =>
    body.includes(`"request_put":{"key":"${Buffer.from(`/${path}meta/staged`).toString('base64')}"`),
});

describe('an etcd with its limits', () => {
  it('refuses keys of another format', async () => {
    const put = {
      key: Buffer.from('/other/meta/format').toString('base64'),
      value: Buffer.from('9').toString('base64'),
    };
    await fetch(`${server.url}/v3/kv/put`, { method: 'POST', body: JSON.stringify(put) });
    await expect(open('/other/')).rejects.toMatchObject({ name: 'StorageError', code: 'corrupt' });
  });

  it('goes on with the next address where one does not answer', async () => {
    const lock = etcdLock(
      { addresses: ['http://127.0.0.1:1', server.url], path: '/lock/', requestMsMax: 30_000 },
      systemClock,
      silentLog,
    );
    const address = { nodeId: 'a', apiAddress: 'http://a', clusterAddress: 'https://a' };
    const record = { epoch: 3, beat: 1, holder: { session: 's', address, leaseMs: 2000 } };
    expect(await lock.read()).toBeUndefined();
    const mark = await lock.write(record, undefined);
    expect([mark, await lock.write(record, undefined)]).toEqual(['1', undefined]);
    expect(await lock.read()).toEqual({ record, mark: '1', faults: [] });
    const given = { epoch: 3, beat: 2, holder: undefined };
    expect(await lock.write(given, mark)).toBe('2');
    expect(await lock.read()).toEqual({ record: given, mark: '2', faults: [] });
    await lock.close();
  });
});

describe('an etcd in which somebody else writes', () => {
  /** As `etcdctl put` does, and `del` for what is undefined. */
  async function tamper(key: string, value: string | undefined): Promise<void> {
    const named = { key: Buffer.from(key).toString('base64') };
    const [call, body] =
      value === undefined
        ? ['deleterange', named]
        : ['put', { ...named, value: Buffer.from(value).toString('base64') }];
    await fetch(`${server.url}/v3/kv/${call}`, { method: 'POST', body: JSON.stringify(body) });
  }

  it.each([
    ['epoch', undefined],
    ['epoch', '9007199254740992'],
    ['index', undefined],
    ['index', 'x'],
    ['index', '1e300'],
    ['staged', 'x'],
    ['staged', '{"id":"x","parts":7}'],
  ])('is mended by the next claim where meta/%s is %s', async (name, text) => {
    const path = `/tampered/${name}/${String(text?.length)}/`;
    const store = await open(path);
    await store.claim(5);
    await store.commit(groupOf(5, 0, [['a', 'one']]));
    await tamper(`${path}meta/${name}`, text);
    const { epoch, index } = await store.claim(6);
    expect(epoch).toBe(6);
    expect(await store.commit(groupOf(6, index, [['b', 'two']]))).toBe(true);
    expect(Buffer.from((await store.get('a')).value ?? []).toString()).toBe('one');
    expect((await store.feed(index)).groups).toMatchObject([{ batches: [['b']] }]);
  });

  it('tells which entry of the feed cannot be read, and takes none for what is to come', async () => {
    const store = await open('/tampered/feed/');
    await store.claim(1);
    await store.commit(groupOf(1, 0, [['a', 'one']]));
    await tamper('/tampered/feed/feed/00000000000001', '{}');
    await tamper('/tampered/feed/feed/00000000000003', '{"id":"x","first":2,"batches":[[],[]]}');
    expect((await store.feed(0)).groups[0]).toEqual({ id: '', first: 1, batches: undefined });
    await store.claim(2);
    expect((await store.feed(0)).groups).toHaveLength(1);
  });

  it('lets the lock be taken whatever its record says', async () => {
    const settings = { addresses: [server.url], path: '/tampered/', requestMsMax: 30_000 };
    const lock = etcdLock(settings, systemClock, silentLog);
    for (const [beat, record] of [
      ['x', 'y'],
      ['9223372036854775807', '{"epoch":1e300,"beat":-1,"holder":{"leaseMs":1e308}}'],
    ] as const) {
      await tamper('/tampered/lock/beat', beat);
      await tamper('/tampered/lock/record', record);
      const found = await lock.read();
      expect(found).toMatchObject({ record: { epoch: 0, beat: 0 }, mark: beat });
      expect(found?.record.holder?.leaseMs).toBeLessThanOrEqual(10_000);
      expect(await lock.write({ epoch: 1, beat: 1, holder: undefined }, found?.mark)).toBe('1');
    }
    await lock.close();
  });

  it('tells its time', async () => {
    expect(Math.abs((await (await open('/time/')).nowMs()) - systemClock.nowMs())).toBeLessThan(3000);
  });
});
