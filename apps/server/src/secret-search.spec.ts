import { askedNode } from './asked-node.fixture.ts';

const { ask, done, tokenWith, close } = await askedNode();
afterAll(close);

await done('sys/mounts/old', { type: 'kv' });
await done('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
for (const name of ['app/db', 'app/web', 'billing/db', 'root']) {
  await done(`secret/data/${name}`, { data: { of: 'hush' } });
  await done(`old/${name}`, { of: 'hush' });
}
await done('secret/metadata/app/db', { custom_metadata: { owner: 'ann', tier: '1' } });
await done('secret/metadata/billing/db', { custom_metadata: { owner: 'ben' } });

const find = async (data: Record<string, unknown>, token?: string): Promise<unknown> => {
  const answer = await ask('read', 'sys/secrets/search', data, token);
  return answer.status === 200 ? answer.data.keys : [answer.status, answer.errors];
};

describe('searching secrets', () => {
  it('finds them by a part of their path, in any case, in all stores', async () => {
    expect(await find({ text: 'DB' })).toEqual(['old/app/db', 'old/billing/db', 'secret/app/db', 'secret/billing/db']);
    expect(await find({ text: 'secret/app' })).toEqual(['secret/app/db', 'secret/app/web']);
    expect(await find({ text: 'hush' })).toEqual([]);
    expect(await find({ path: 'secret/app' })).toEqual(['secret/app/db', 'secret/app/web']);
    expect(await find({ path: 'secret/ap' })).toEqual([]);
    expect(await find({ path: 'secret/app', text: 'b' })).toEqual(['secret/app/db', 'secret/app/web']);
    expect(await find({ path: 'secret/app', text: 'app' })).toEqual([]);
  });

  it('is for each namespace, and finds those that are in it', async () => {
    await done('sys/namespaces/team', {});
    await done('team/sys/mounts/own', { type: 'kv' });
    await done('team/own/app/db', { of: 'hush' });
    const found = async () => (await ask('read', 'team/sys/secrets/search', { text: 'db' })).data;
    expect(await found()).toEqual({ keys: ['own/app/db'] });
    const outside = await ask('update', 'team/sys/secrets/copy', { from: 'secret/app/db', to: 'own/b' });
    expect([outside.status, outside.errors]).toEqual([
      400,
      expect.stringContaining('not in a KV mount of this namespace'),
    ]);
    await done('team/sys/secrets/move', { from: 'own/app/db', to: 'own/moved/db' });
    expect(await found()).toEqual({ keys: ['own/moved/db'] });
  });

  it('finds them by custom metadata, and tells it', async () => {
    expect(await find({ custom_metadata: 'owner=ann' })).toEqual(['secret/app/db']);
    expect(await find({ custom_metadata: 'owner=' })).toEqual(['secret/app/db', 'secret/billing/db']);
    expect(await find({ custom_metadata: 'owner=ann,tier=2' })).toEqual([]);
    const { data } = await ask('read', 'sys/secrets/search', { text: 'secret/app' });
    expect(data.key_info).toEqual({ 'secret/app/db': { custom_metadata: { owner: 'ann', tier: '1' } } });
  });

  it('knows at once what has changed of custom metadata', async () => {
    expect(await find({ custom_metadata: 'team=red' })).toEqual([]);
    await done('secret/metadata/billing/db', { custom_metadata: { team: 'red' } });
    expect(await find({ custom_metadata: 'team=red' })).toEqual(['secret/billing/db']);
    await done('sys/secrets/move', { from: 'secret/billing/db', to: 'secret/paid/db' });
    expect(await find({ custom_metadata: 'team=red' })).toEqual(['secret/paid/db']);
    await done('sys/secrets/move', { from: 'secret/paid/db', to: 'secret/billing/db' });
    await done('secret/metadata/billing/db', { custom_metadata: { owner: 'ben' } });
    expect(await find({ custom_metadata: 'team=red' })).toEqual([]);
  });

  it('goes page by page through all stores', async () => {
    const all = (await find({})) as readonly string[];
    expect(all).toHaveLength(8);
    const paged: string[] = [];
    for (let after = ''; ;) {
      const page = (await find({ limit: 3, after })) as readonly string[];
      if (page.length === 0) break;
      paged.push(...page);
      after = page.at(-1) ?? '';
    }
    expect(paged).toEqual(all);
    expect(await find({ limit: 0 })).toEqual([400, expect.stringContaining('limit must be from 1')]);
    expect(await find({ limit: 10_001 })).toEqual([400, expect.stringContaining('limit must be from 1')]);
  });

  it.each([
    ['path "secret/metadata/app/" { capabilities = ["list"] }', ['secret/app/db', 'secret/app/web']],
    [
      'path "secret/metadata/*" { capabilities = ["list"] }',
      ['secret/app/db', 'secret/app/web', 'secret/billing/db', 'secret/root'],
    ],
    ['path "secret/data/app/db" { capabilities = ["read"] }', ['secret/app/db']],
    ['path "secret/data/+/db" { capabilities = ["read"] }', ['secret/app/db', 'secret/billing/db']],
    ['path "old/app/*" { capabilities = ["read"] }', ['old/app/db', 'old/app/web']],
    ['path "secret/data/*" { capabilities = ["update"] }', []],
    [
      'path "secret/metadata/*" { capabilities = ["list", "read"] } path "secret/metadata/app/*" { capabilities = ["deny"] }',
      ['secret/billing/db', 'secret/root'],
    ],
  ])('tells who has %s what it may see', async (rules, paths) => {
    expect(await find({}, await tokenWith(rules))).toEqual(paths);
  });

  it('tells custom metadata to who may read it alone, also by what it finds', async () => {
    const lister = await tokenWith('path "secret/metadata/*" { capabilities = ["list"] }');
    expect(await find({ custom_metadata: 'owner=ann' }, lister)).toEqual([]);
    expect((await ask('read', 'sys/secrets/search', {}, lister)).data).not.toHaveProperty('key_info');
  });

  it('finds nothing for a token that may see nothing, and refuses who has none', async () => {
    expect(await find({}, await tokenWith('path "other/*" { capabilities = ["read"] }'))).toEqual([]);
    expect(await find({}, '')).toEqual([403, 'permission denied']);
    expect(await find({}, 'hvs.nobody')).toEqual([403, expect.any(String)]);
  });
});
