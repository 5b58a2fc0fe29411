import { readFileSync } from 'node:fs';
import { silentLog, systemClock } from '@coffer/kernel';
import { consulLock, consulStore } from '@coffer/storage-remote';
import type { ClientTls, ConsulSettings, RemoteStore } from '@coffer/storage-remote';
import { TestAuthority, consulProgram, runConsul } from '../../databases/index.ts';
import type { CertificateFiles, RunningConsul } from '../../databases/index.ts';
import { describeRemoteStore, groupOf } from './remote-store.contract.ts';

const stores: RemoteStore[] = [];
afterEach(async () => {
  for (const store of stores.splice(0)) await store.close();
});

async function open(settings: Partial<ConsulSettings>): Promise<RemoteStore> {
  const store = consulStore(
    { url: 'http://127.0.0.1:1', path: 'x/', requestMsMax: 30_000, ...settings },
    systemClock,
    silentLog,
  );
  stores.push(store);
  await store.open();
  return store;
}

it('waits for a Consul that is away, as for every database', async () => {
  await expect(open({})).rejects.toMatchObject({ name: 'Unreachable' });
});

if (consulProgram()) {
  describe('Consul with its default limits', () => {
    let server: RunningConsul;
    beforeAll(async () => {
      server = await runConsul();
    });
    afterAll(() => server.program.remove());

    describeRemoteStore({
      name: 'Consul',
      url: () => server.url,
      make: (path, url) => consulStore({ url, path, requestMsMax: 30_000 }, systemClock, silentLog),
      namesStaged: (path, body) =>
        (JSON.parse(body || '[]') as { readonly KV?: { readonly Key: string; readonly Value?: string } }[]).some(
          ({ KV }) => KV?.Key === `${path}head=` && atob(KV.Value ?? '').includes('"staged":{'),
        ),
    });

    it('takes the longest value with the longest key, also beside others', async () => {
      const store = await open({ url: server.url, path: 'long/' });
      await store.claim(1);
      const key = 'é'.repeat(4096);
      const value = Buffer.alloc(store.limits.valueBytesMax, 7).toString('latin1');
      expect(await store.commit(groupOf(1, 0, [[key, value]]))).toBe(true);
      expect(
        await store.commit(
          groupOf(1, 1, [
            [key, value],
            [`${key.slice(2)}ab`, value],
          ]),
        ),
      ).toBe(true);
      expect((await store.get(key)).value).toHaveLength(value.length);
    });

    const tamper = (key: string, value: string | undefined): Promise<Response> =>
      fetch(`${server.url}/v1/kv/${key}`, value === undefined ? { method: 'DELETE' } : { method: 'PUT', body: value });

    it.each([
      undefined,
      'x',
      '{"format":1,"epoch":9007199254740992,"index":1,"moved":""}',
      '{"format":1,"epoch":5,"index":1e300,"moved":""}',
      '{"format":1,"epoch":5,"index":1,"moved":"","staged":{"id":"x","parts":7}}',
    ])('is mended by the next claim where somebody else made the head %s', async (head) => {
      const path = `tampered-${String(head?.length)}/`;
      const store = await open({ url: server.url, path });
      await store.claim(5);
      await store.commit(groupOf(5, 0, [['a', 'one']]));
      await tamper(`${path}head=`, head);
      const { epoch, index } = await store.claim(6);
      expect(epoch).toBe(6);
      expect(await store.commit(groupOf(6, index, [['b', 'two']]))).toBe(true);
      expect(Buffer.from((await store.get('a')).value ?? []).toString()).toBe('one');
      expect((await store.feed(index)).groups).toMatchObject([{ batches: [['b']] }]);
    });

    it('is refused where its records are of another format', async () => {
      await tamper('other/head=', '{"format":9}');
      await expect(open({ url: server.url, path: 'other/' })).rejects.toMatchObject({ code: 'corrupt' });
    });

    it('lets the lock be taken whatever its record says', async () => {
      const lock = consulLock({ url: server.url, path: 'lock/', requestMsMax: 30_000 }, systemClock, silentLog);
      expect(await lock.read()).toBeUndefined();
      const holder = { session: 's', address: { nodeId: 'a', apiAddress: 'http://a', clusterAddress: 'https://a' } };
      const record = { epoch: 3, beat: 1, holder: { ...holder, leaseMs: 2000 } };
      const mark = await lock.write(record, undefined);
      expect(await lock.write(record, undefined)).toBeUndefined();
      expect(await lock.read()).toEqual({ record, mark, faults: [] });
      await tamper('lock/lock=', '{"epoch":1e300,"beat":-1,"holder":{"leaseMs":1e308}}');
      expect(await lock.write(record, mark)).toBeUndefined();
      const found = await lock.read();
      expect(found).toMatchObject({ record: { epoch: 0, beat: 0 } });
      expect(found?.record.holder?.leaseMs).toBeLessThanOrEqual(10_000);
      expect(await lock.write(record, found?.mark)).toBeDefined();
      await lock.close();
    });

    it('tells its time', async () => {
      const store = await open({ url: server.url, path: 'time/' });
      expect(Math.abs((await store.nowMs()) - systemClock.nowMs())).toBeLessThan(3000);
    });
  });

  it('asks for a token with rights where Consul has an ACL, and does not repeat it', async () => {
    const master = 'c0ffee00-0000-4000-8000-000000000000';
    const acl = { enabled: true, default_policy: 'deny', tokens: { master } };
    const { program, url } = await runConsul({ settings: { acl } });
    try {
      for (const token of [undefined, 'c0ffee00-0000-4000-8000-000000000001']) {
        const failure: unknown = await open({ url, ...(token === undefined ? {} : { token }) }).catch(
          (error: unknown) => error,
        );
        expect(failure).toMatchObject({ name: 'StorageError', code: 'disk' });
        expect(String(failure)).toContain('must be allowed to write all keys below path');
        expect(String(failure)).not.toContain('c0ffee');
      }
      expect(await (await open({ url, token: master })).claim(1)).toEqual({ epoch: 1, index: 0 });
    } finally {
      await program.remove();
    }
  });

  describe('Consul whose ACL policy is narrowed', () => {
    const master = 'c0ffee00-0000-4000-8000-000000000000';
    const ALL = 'key_prefix "x/" { policy = "write" }';
    const DENIED = { repair: 'permissions', message: expect.stringContaining('Permission denied') as string };
    let server: RunningConsul;
    let policy: string;
    let store: RemoteStore;

    async function manage(path: string, body: object): Promise<{ ID: string; SecretID: string }> {
      const request = { method: 'PUT', headers: { 'x-consul-token': master }, body: JSON.stringify(body) };
      const response = await fetch(`${server.url}/v1/acl/${path}`, request);
      if (!response.ok) throw new Error(await response.text());
      return (await response.json()) as { ID: string; SecretID: string };
    }
    const allow = (Rules: string): Promise<unknown> => manage(`policy/${policy}`, { Name: 'coffer', Rules });

    beforeAll(async () => {
      server = await runConsul({ settings: { acl: { enabled: true, default_policy: 'deny', tokens: { master } } } });
      const writer = await open({ url: server.url, token: master });
      await writer.claim(1);
      await writer.commit(groupOf(1, 0, [['core/keyring', 'one']]));
      policy = (await manage('policy', { Name: 'coffer', Rules: ALL })).ID;
    });
    afterAll(() => server.program.remove());

    beforeEach(async () => {
      await allow(ALL);
      const { SecretID } = await manage('token', { Policies: [{ ID: policy }] });
      store = await open({ url: server.url, token: SecretID });
    });

    it.each([
      ['nothing', 'key_prefix "other/" { policy = "write" }'],
      ['only the head', 'key_prefix "x/head" { policy = "write" }'],
      ['all but a folder', `${ALL} key_prefix "x/data/core/" { policy = "deny" }`],
    ])('hides no value and no list from a token that sees %s', async (_, rules) => {
      await allow(rules);
      await expect(store.get('core/keyring')).rejects.toMatchObject(DENIED);
      await expect(store.list('core/', {})).rejects.toMatchObject(DENIED);
      await expect(store.keys({ from: 'core/a', to: 'core/z' })).rejects.toMatchObject(DENIED);
      await allow(ALL);
      expect((await store.list('core/', {})).value).toEqual(['keyring']);
    });

    it.each([
      ['head=', () => store.feed(1)],
      ['data/core/keyring=', () => store.get('core/keyring')],
      ['feed/00000000000000/00000000000001=', () => store.feed(0)],
    ])('does not take the denied key %s for a missing one', async (key, read) => {
      await allow(`${ALL} key "x/${key}" { policy = "deny" }`);
      await expect(read()).rejects.toMatchObject(DENIED);
    });

    it.each(['key_prefix "x/data/core/"', 'key "x/data/core/keyring="'])(
      'rejects the list of a parent where %s is denied, and no other list',
      async (rule) => {
        await allow(`${ALL} ${rule} { policy = "deny" }`);
        await expect(store.list('', {})).rejects.toMatchObject({ repair: 'permissions' });
        await expect(store.keys({ from: 'a', to: 'z' })).rejects.toMatchObject({ repair: 'permissions' });
        expect((await store.list('sys/', {})).value).toEqual([]);
        await allow(ALL);
        expect((await store.list('', {})).value).toEqual(['core/']);
      },
    );

    it('serves values to a token that may not write, but no list, which might be incomplete', async () => {
      await allow('key_prefix "x/" { policy = "read" }');
      expect(await store.get('missing')).toEqual({ value: undefined, index: 1 });
      await expect(store.commit(groupOf(1, 1, [['a', 'b']]))).rejects.toMatchObject(DENIED);
      await allow('key_prefix "x/" { policy = "read" } key_prefix "x/data/core/" { policy = "deny" }');
      await expect(store.list('', {})).rejects.toMatchObject({ repair: 'permissions' });
    });
  });

  it('lists without a token where the ACLs allow all by default', async () => {
    const { program, url } = await runConsul({ settings: { acl: { enabled: true, default_policy: 'allow' } } });
    try {
      const store = await open({ url });
      await store.claim(1);
      await store.commit(groupOf(1, 0, [['a', 'one']]));
      expect((await store.list('', {})).value).toEqual(['a']);
    } finally {
      await program.remove();
    }
  });

  it('shows the certificate that Consul asks for', async () => {
    const authority = await TestAuthority.create();
    const { program, url } = await runConsul({ tls: await authority.issue('consul') });
    const read = ({ caFile, certFile, keyFile }: CertificateFiles): ClientTls => ({
      ca: readFileSync(caFile, 'utf8'),
      cert: readFileSync(certFile, 'utf8'),
      key: readFileSync(keyFile, 'utf8'),
    });
    try {
      const files = await authority.issue('coffer');
      await expect(open({ url })).rejects.toMatchObject({ name: 'Unreachable' });
      await expect(open({ url, tls: () => ({ ca: read(files).ca ?? '' }) })).rejects.toMatchObject({
        name: 'Unreachable',
      });
      expect(await (await open({ url, tls: () => read(files) })).claim(1)).toEqual({ epoch: 1, index: 0 });
    } finally {
      await program.remove();
      authority.remove();
    }
  });
}
