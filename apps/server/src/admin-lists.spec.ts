import { ask, close, made, rootToken } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

afterAll(close);

let serial = 0;

async function tokenWith(policy: string): Promise<string> {
  const name = `lister-${String(serial++)}`;
  await made('', `sys/policies/acl/${name}`, { policy });
  return String((await made('', 'auth/token/create', { policies: [name] })).client_token);
}

async function list(path: string, data: Data = {}, token = rootToken, namespace = '') {
  const { body } = await ask(namespace, token, 'list', `${path}/`, data);
  return { keys: [], ...body.data } as { keys: string[]; key_info?: Record<string, Data> };
}

describe('sys/namespaces', () => {
  const ALL = ['a/', 'a/Pay/', 'a/x/', 'a-pay/', 'b/'];
  const scan = async (data: Data) => (await ask('org', rootToken, 'scan', 'sys/namespaces', data)).body.data?.keys;
  beforeAll(async () => {
    await made('', 'sys/namespaces/org');
    for (const name of ['b', 'a-pay', 'a']) await made('org', `sys/namespaces/${name}`);
    for (const name of ['x', 'Pay']) await made('org/a', `sys/namespaces/${name}`);
  });

  it('scans in pages, also after a namespace that is gone', async () => {
    expect(await scan({})).toEqual(ALL);
    for (const [at, after] of ALL.slice(0, -1).entries())
      expect(await scan({ after, limit: 2 })).toEqual(ALL.slice(at + 1, at + 3));
    expect(await scan({ after: 'a/gone/' })).toEqual(ALL.slice(2));
  });

  it('searches before it limits', async () => {
    expect(await scan({ search: 'PAY' })).toEqual(['a/Pay/', 'a-pay/']);
    expect(await scan({ search: 'pay', after: 'a/Pay/', limit: 1 })).toEqual(['a-pay/']);
    expect((await list('sys/namespaces', { search: 'b', limit: 1 }, rootToken, 'org')).keys).toEqual(['b/']);
  });

  it('tells which have children only on request', async () => {
    const { key_info: info } = await list('sys/namespaces', { detailed: true }, rootToken, 'org');
    expect(info).toMatchObject({ 'a/': { has_children: true }, 'b/': { has_children: false } });
    expect((await list('sys/namespaces', {}, rootToken, 'org')).key_info?.['a/']).not.toHaveProperty('has_children');
  });
});

describe.each([
  ['sys/quotas/rate-limit', (path: string) => ({ path, rate: 1e6 }), '"read"', '"update"'],
  ['sys/quotas/lease-count', (path: string) => ({ path, max_leases: 1e6 }), '"read"', '"update"'],
  ['sys/events/webhooks', () => ({ url: 'https://hooks.example', event_types: 'none' }), '"read", "sudo"', '"read"'],
])('%s', (folder, bodyOf, enough, tooLittle) => {
  beforeAll(async () => {
    for (const [name, path] of Object.entries({ c: 'red/', a: 'blue/', b: 'blue/kv' }))
      await made('', `${folder}/${name}`, bodyOf(path));
  });

  it('lists in pages, with what a read returns', async () => {
    expect(await list(folder)).toEqual({ keys: ['a', 'b', 'c'] });
    const b = await made('', `${folder}/b`, {}, 'read');
    expect(await list(folder, { after: 'a', limit: 1, detailed: true })).toEqual({ keys: ['b'], key_info: { b } });
  });

  it('has no details of what the caller may not read, or only with approval', async () => {
    const token = await tokenWith(`
      path "${folder}/" { capabilities = ["list"] }
      path "${folder}/a" { capabilities = [${enough}] }
      path "${folder}/b" { capabilities = [${tooLittle}] }
      path "${folder}/c" {
        capabilities = [${enough}]
        control_group = { factor "f" { identity { group_names = ["g"] } } }
      }`);
    const { keys, key_info: info = {} } = await list(folder, { detailed: true }, token);
    expect([keys, Object.keys(info)]).toEqual([['a', 'b', 'c'], ['a']]);
  });
});

describe('sys/control-group/requests', () => {
  const PATH = 'sys/control-group/requests';
  const people: Record<string, Data> = {};
  const tokenOf = (name: string): string => String(people[name]?.client_token);
  const request = async (namespace: string) => {
    const { text } = await ask(namespace, tokenOf('ann'), 'update', 'kv/a', { password: 'held-secret' });
    return (JSON.parse(text) as { wrap_info: { token: string; accessor: string } }).wrap_info;
  };
  let [blue, red] = [
    { token: '', accessor: '' },
    { token: '', accessor: '' },
  ];

  beforeAll(async () => {
    const policy = `
      path "+/kv/*" {
        capabilities = ["create", "update"]
        control_group = { factor "leads" { identity { group_names = ["managers"] } } }
      }
      path "sys/control-group/*" { capabilities = ["list", "update"] }`;
    await made('', 'sys/policies/acl/held', { policy });
    await made('', 'sys/auth/userpass', { type: 'userpass' });
    for (const name of ['ann', 'bob', 'eve']) {
      await made('', `auth/userpass/users/${name}`, { password: 'p', token_policies: 'held' });
      people[name] = await made('', `auth/userpass/login/${name}`, { password: 'p' });
    }
    const members = [people.ann?.entity_id, people.bob?.entity_id];
    await made('', 'identity/group', { name: 'managers', member_entity_ids: members });
    [blue, red] = [await request('blue'), await request('red')];
  });

  it('shows a request to its requester, its approvers and sudo, without its data', async () => {
    const roleFor = async (token: string) => (await list(PATH, {}, token)).key_info?.[blue.accessor]?.caller_role;
    const roles = await Promise.all([...['ann', 'bob', 'eve'].map(tokenOf), rootToken].map(roleFor));
    expect(roles).toEqual(['requester', 'approver', undefined, 'none']);
    const all = await list(PATH);
    expect(all.key_info?.[blue.accessor]).toMatchObject({
      approved: false,
      namespace_path: 'blue/',
      request_path: 'blue/kv/a',
      factors: [{ name: 'leads', group_names: ['managers'], approvals: 0, approvals_required: 1 }],
    });
    expect(JSON.stringify(all)).not.toMatch(/held-secret|hvs\./);
  });

  it('lists in pages', async () => {
    const [first, second] = [blue.accessor, red.accessor].sort();
    expect((await list(PATH, { limit: 1 })).keys).toEqual([first]);
    expect((await list(PATH, { after: first })).keys).toEqual([second]);
  });

  it('leaves out siblings and locked namespaces', async () => {
    expect((await list(PATH, {}, rootToken, 'red')).keys).toEqual([red.accessor]);
    await made('', 'sys/namespaces/api-lock/lock/red');
    expect((await list(PATH)).keys).toEqual([blue.accessor]);
    await made('', 'sys/namespaces/api-lock/unlock/red');
  });

  it('counts approvals, and drops a request that has run or was revoked', async () => {
    await ask('', tokenOf('bob'), 'update', 'sys/control-group/authorize', { accessor: blue.accessor });
    expect((await list(PATH)).key_info?.[blue.accessor]).toMatchObject({ approved: true, factors: [{ approvals: 1 }] });
    expect((await ask('', blue.token, 'update', 'sys/wrapping/unwrap')).status).toBe(204);
    expect((await list(PATH)).keys).toEqual([red.accessor]);
    await made('red', 'auth/token/revoke-accessor', { accessor: red.accessor });
    expect((await list(PATH)).keys).toEqual([]);
  });
});
