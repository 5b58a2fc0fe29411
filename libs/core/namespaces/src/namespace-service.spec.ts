import type { MountEntry, Mounts } from '@coffer/core-api';
import { placeOf } from '@coffer/core-records';
import { isNowhere } from '@coffer/core-router';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { ManualClock, TestStore, loopIterationsDuring } from '@coffer/testing';
import { NamespaceService } from './namespace-service.ts';

/** Namespaces beside a mount `kv/` of the root. */
function world() {
  const store = new TestStore();
  const transactor = store.transactor();
  const clock = new ManualClock();
  const trouble: { clear?: Error; leaving?: readonly string[] } = {};
  const cleared: string[] = [];
  const gone: string[] = [];
  const mounts: Pick<Mounts, 'clear' | 'found' | 'leaving' | 'stored'> = {
    stored: ({ id }) => ReadableStream.from([{ entry: { uuid: `of ${id}` } as MountEntry, bytes: 1 }]),
    leaving: () => Promise.resolve(trouble.leaving ?? []),
    found: (_parent, _namespace, write) => transactor.run(write),
    clear: async ({ id, path }) => {
      if (trouble.clear) throw trouble.clear;
      cleared.push(path);
      const below = { from: placeOf(id), to: `${placeOf(id)}~` };
      await transactor.run(async (tx) => (await tx.keys(below)).forEach((key) => tx.delete(key)));
    },
  };
  const make = (): NamespaceService =>
    new NamespaceService({
      backend: store,
      transactor,
      clock,
      log: silentLog,
      random: systemRandom,
      mounts,
      initialQuota: () => Promise.resolve(undefined),
      gone: (_, { path }) => void gone.push(path),
      builtIn: [{ path: 'sys/' }, { path: 'cubbyhole/' }],
      router: { mount: (_: NamespaceRef, path: string) => (path.startsWith('kv/') ? ({} as never) : undefined) },
    });
  const namespaces = make();
  const where = async (header: string, path: string): Promise<string> => {
    const located = await namespaces.resolve(header, path);
    return isNowhere(located.namespace) ? 'nowhere' : `${located.namespace.path} ${located.path}`;
  };
  const put = (name: string, parent: NamespaceRef = ROOT_NAMESPACE) => namespaces.put(parent, name, {});
  return { namespaces, make, where, put, store, clock, cleared, gone, trouble };
}

describe('where a request goes', () => {
  it('is told by the header and by the beginning of the path', async () => {
    const { put, where } = world();
    await put('inner', await put('team'));
    expect(await where('', 'secret/a')).toBe(' secret/a');
    for (const header of ['team', 'team/', '/team']) expect(await where(header, 'secret/a')).toBe('team/ secret/a');
    expect(await where('team/inner', 'secret/a')).toBe('team/inner/ secret/a');
    expect(await where('team', 'inner/secret/a')).toBe('team/inner/ secret/a');
    expect(await where('', 'team/inner/secret/a')).toBe('team/inner/ secret/a');
    expect(await where('', 'team/secret/inner/a')).toBe('team/ secret/inner/a');
    for (const header of ['/', 'root', 'root/']) expect(await where(header, 'team/a')).toBe('team/ a');
  });

  it.each([
    'gone',
    'ROOT',
    ' root',
    'root//',
    '//',
    '..',
    '../',
    'team/..',
    'team//',
    '%2f',
    'te\u0000am',
    'constructor',
  ])('is nowhere by %j', async (header) => {
    const { put, where } = world();
    await put('team');
    expect(await where(header, 'secret/a')).toBe('nowhere');
  });

  it('is found without a look at the store where a mount has the path', async () => {
    const { store, where } = world();
    store.valuesRead = 0;
    expect([await where('', 'kv/a'), await where('', 'sys/mounts')]).toEqual([' kv/a', ' sys/mounts']);
    expect(store.valuesRead).toBe(0);
  });
});

describe('names of namespaces', () => {
  it.each([
    '',
    '.',
    '..',
    'root',
    'sys',
    'auth',
    'audit',
    'cubbyhole',
    'a b',
    'a*',
    'a+',
    'a\u200b',
    'e\u0301',
    '\uff52oot',
    'x'.repeat(257),
  ])('refuse %j', async (name) => {
    await expect(world().put(name)).rejects.toMatchObject({ status: 400 });
  });

  it('is in one page of a list, whatever the name before ends with', async () => {
    const { put, namespaces } = world();
    for (const name of ['team', 'team-a', 'team.b', 'über', 'zoo']) await put(name);
    const after = async (last: string) =>
      (await namespaces.list(ROOT_NAMESPACE, { after: last, limit: 2 })).map(({ path }) => path);
    const first = await after('');
    const next = await after(first.at(-1) ?? '');
    expect([...first, ...next, ...(await after(next.at(-1) ?? ''))].toSorted()).toEqual([
      'team-a/',
      'team.b/',
      'team/',
      'zoo/',
      'über/',
    ]);
    expect(await after('team/')).toEqual(await after('team'));
  });

  it.each([
    ['long', '€'.repeat(200), 2],
    ['deep', 'a', 32],
  ])('make no path that is too %s to be deleted', async (_, name, levels) => {
    const { put, namespaces } = world();
    const above: NamespaceRef[] = [ROOT_NAMESPACE];
    for (let level = 0; level < levels; level++) above.push(await put(name, above.at(-1)));
    await expect(put(name, above.at(-1))).rejects.toThrow('expected at most 32 levels and 4096 URL-encoded bytes');
    expect(await namespaces.end(above.at(-2) ?? ROOT_NAMESPACE, name, 0)).toBe('in-progress');
  });

  it('are walked from one of them down, with their mounts', async () => {
    const { put, namespaces } = world();
    const team = await put('team');
    const inner = await put('inner', team);
    await put('team2');
    const paths = await Array.fromAsync(namespaces.within(ROOT_NAMESPACE), ({ path }) => path);
    expect(paths).toEqual(['', 'team/', 'team/inner/', 'team2/']);
    const uuids = await Array.fromAsync(namespaces.mountsWithin(team), ({ uuid }) => uuid);
    expect(uuids).toEqual([`of ${team.id}`, `of ${inner.id}`]);
  });

  it('may be long to say, and in any script', async () => {
    const { put, namespaces } = world();
    for (const name of ['équipe', '队', 'a%2fb', 'Team', 'team']) expect((await put(name)).path).toBe(`${name}/`);
    expect(await namespaces.childNames(ROOT_NAMESPACE)).toHaveLength(5);
  });
});

describe('a locked namespace', () => {
  it('lets nobody in, nor into those below, until its key comes', async () => {
    const { put, namespaces } = world();
    const team = await put('team');
    const inner = await put('inner', team);
    const ask = async (namespace: NamespaceRef, path = 'kv/a'): Promise<void> =>
      namespaces.refuseClosed({ namespace, path });
    const key = await namespaces.lock('team/');
    for (const namespace of [team, inner]) await expect(ask(namespace)).rejects.toMatchObject({ status: 503 });
    await ask(team, 'sys/namespaces/api-lock/unlock');
    await expect(namespaces.lock('team/')).rejects.toThrow('is already locked');
    await expect(namespaces.lock('team/inner/')).rejects.toThrow('a parent namespace is locked');
    await expect(namespaces.unlock('team/', 'wrong')).rejects.toThrow('incorrect unlock key');
    await namespaces.unlock('team/', key);
    for (const namespace of [team, inner]) await ask(namespace);
    await expect(namespaces.unlock('team/', key)).rejects.toThrow('is not locked');
    await expect(namespaces.lock('')).rejects.toThrow('root namespace');
  });
});

describe('a namespace that ends', () => {
  it('serves nobody, and leaves nothing', async () => {
    const { put, namespaces, store, clock, cleared, gone, where } = world();
    const before = store.keys({ from: '', to: '~' });
    const team = await put('team');
    const inner = await put('inner', team);
    namespaces.activate();
    await expect(namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs())).rejects.toThrow('child namespaces');
    expect(await namespaces.end(team, 'inner', clock.nowMs())).toBe('in-progress');
    await expect((async () => namespaces.refuseClosed({ namespace: inner, path: 'kv/a' }))()).rejects.toMatchObject({
      status: 404,
    });
    await expect(put('more', inner)).rejects.toMatchObject({ status: 404 });
    await clock.advance(1);
    await namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs());
    await clock.advance(1);
    expect([cleared, gone]).toEqual([
      ['team/inner/', 'team/'],
      ['team/inner/', 'team/'],
    ]);
    expect(store.keys({ from: '', to: '~' })).toEqual(before);
    expect(await where('team', 'a')).toBe('nowhere');
    expect(await namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs())).toBeUndefined();
  });

  it('waits for a mount that is moved out of it', async () => {
    const { put, namespaces, trouble } = world();
    await put('team');
    trouble.leaving = ['team/kv/'];
    await expect(namespaces.end(ROOT_NAMESPACE, 'team', 0)).rejects.toThrow('while "team/kv/" is moved out of it');
    trouble.leaving = [];
    expect(await namespaces.end(ROOT_NAMESPACE, 'team', 0)).toBe('in-progress');
  });

  it('keeps to the log what nobody meant for clients', async () => {
    const { put, namespaces, clock, trouble } = world();
    await put('team');
    namespaces.activate();
    trouble.clear = new Error('postgres://root:hunter2@db is down');
    await namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs());
    await clock.advance(1);
    const { ending } = (await namespaces.get(ROOT_NAMESPACE, 'team')) ?? {};
    expect(ending).toMatchObject({ attempts: 1, error: expect.not.stringContaining('hunter2') });
  });

  it('is not written into any more', async () => {
    const { put, namespaces, clock, store } = world();
    const team = await put('team');
    const enter = () => store.transactor().run((tx) => namespaces.refuseEnding(tx, team));
    await enter();
    await namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs());
    await expect(enter()).rejects.toThrow('namespace not found');
  });

  it('says why it is still there, and is removed by the next active node', async () => {
    const { put, namespaces, make, clock, trouble, cleared } = world();
    await put('team');
    namespaces.activate();
    trouble.clear = badRequest('the database does not answer');
    await namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs());
    await clock.advance(1);
    expect(await namespaces.get(ROOT_NAMESPACE, 'team')).toMatchObject({
      ending: { attempts: 1, error: 'the database does not answer' },
    });
    namespaces.deactivate();
    delete trouble.clear;
    await clock.advance(60_000);
    expect(cleared).toEqual([]);
    make().activate();
    await clock.advance(1);
    expect(await namespaces.get(ROOT_NAMESPACE, 'team')).toBeUndefined();
  });
});

it('yields while it lists many namespaces', async () => {
  const { namespaces, put } = world();
  for (let at = 0; at < 600; at++) await put(`n${String(at)}`);
  expect(await loopIterationsDuring(() => namespaces.list(ROOT_NAMESPACE))).toBeGreaterThan(0);
  expect(await namespaces.list(ROOT_NAMESPACE)).toHaveLength(600);
});

describe('a namespace that changes during a request', () => {
  it('is created by only one of two concurrent requests', async () => {
    const { put } = world();
    const results = await Promise.allSettled([put('team'), put('team')]);
    expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([
      { reason: { message: 'namespace "team/" was created by a concurrent request' } },
    ]);
  });

  it('serves no request for an earlier namespace of the same path', async () => {
    const { put, namespaces } = world();
    const team = await put('team');
    await namespaces.refuseClosed({ namespace: team, path: 'kv/a' });
    await expect(namespaces.refuseClosed({ namespace: { ...team, id: 'former' }, path: 'kv/a' })).rejects.toThrow(
      'namespace not found',
    );
  });

  it('gets no quota that was meant for an earlier namespace of the same path', async () => {
    const { put, namespaces, store } = world();
    const team = await put('team');
    const clearQuota = (id: string) =>
      store.transactor().run((tx) => namespaces.changeQuota(tx, { ...team, id }, () => undefined));
    await clearQuota(team.id);
    await expect(clearQuota('former')).rejects.toThrow('namespace not found');
  });

  it('is not updated once its deletion has begun', async () => {
    const { put, namespaces, clock, trouble } = world();
    await put('team');
    trouble.clear = new Error('the database is down');
    await namespaces.end(ROOT_NAMESPACE, 'team', clock.nowMs());
    await expect(namespaces.change(ROOT_NAMESPACE, 'team', (before) => before)).rejects.toThrow('is being deleted');
  });
});
