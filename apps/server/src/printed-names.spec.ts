import { TestServer } from './access/test-server.fixture.ts';

// Every route that takes a person or a secret accepts it as any screen prints it.

const SEARCH = 'sys/internal/audit/search';
const EXPLAIN = 'sys/internal/explain';
const STRIPE = 'kv/data/shop/stripe';
const NAMES = [
  'ann',
  'userpass/ann',
  'auth/userpass/ann',
  'userpass-ann',
  'ann (userpass)',
  'ann (auth/userpass/)',
  'Ann Lee',
  'entity/Ann Lee',
  'Ann Lee (ann)',
];

interface Found {
  readonly client_name?: string;
  readonly entry: { readonly request: { readonly path: string } };
}

let server: TestServer;
let ann: { readonly client_token: string; readonly accessor: string; readonly entity_id: string };

const rule = (path: string, ...capabilities: string[]): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const post = (path: string, body: object, token?: string) =>
  server.call({ method: 'POST', path, body, ...(token && { token }) });
const login = async (name: string) => (await server.write(`auth/userpass/login/${name}`, { password: 'pw' })).auth;

let policies = 0;
async function tokenWith(...rules: string[]): Promise<string> {
  const name = `rules-${String(policies++)}`;
  await server.write(`sys/policies/acl/${name}`, { policy: rules.join('') });
  return (await server.write('auth/token/create', { policies: [name] })).auth.client_token;
}

async function search(body: object, token?: string): Promise<string[]> {
  const { data } = await server.write(SEARCH, body, token);
  const entries = data.entries as unknown as readonly Found[];
  return entries.map(({ client_name: name, entry }) => `${name ?? 'nobody'} ${entry.request.path}`);
}

const explain = async (body: object, token?: string) =>
  (await server.write(EXPLAIN, { path: STRIPE, ...body }, token)).data;

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/mounts/kv', { type: 'kv-v2' });
  await server.write('sys/auth/userpass', { type: 'userpass' });
  await server.write('sys/policies/acl/shop', { policy: rule('kv/data/shop/*', 'read') });
  await server.write(STRIPE, { data: { key: 'x' } });
  for (const name of ['ann', 'anna', 'bob']) await server.write(`auth/userpass/users/${name}`, { password: 'pw' });
  ann = await login('ann');
  await server.write(`identity/entity/id/${ann.entity_id}`, { name: 'Ann Lee' });
  const anna = await login('anna');
  for (const { client_token: token } of [ann, anna]) await server.call({ path: STRIPE, token });
});
afterAll(() => server.stop());

describe.each(NAMES)('the name %j', (name) => {
  it('finds her audit entries, and no others', async () => {
    expect(await search({ name, path: STRIPE })).toEqual([`ann (userpass) ${STRIPE}`]);
  });

  it('finds her in reviews, removals, incidents and the list of entities', async () => {
    const review = await server.must({ path: `sys/access/of?name=${encodeURIComponent(name)}` });
    const removal = await server.write('sys/access/remove', { name, dry_run: true });
    const incident = await server.write('sys/incidents/report', { entity_id: name });
    const list = await server.must({ path: `identity/entity/id?list=true&search=${encodeURIComponent(name)}` });
    expect([review.data.entity_id, removal.data.entity_id]).toEqual([ann.entity_id, ann.entity_id]);
    expect(incident.data.tokens).toMatchObject([{ client_name: 'ann (userpass)' }]);
    expect(list.data.keys).toContain(ann.entity_id);
  });

  it('explains her access', async () => {
    expect(await explain({ name })).toMatchObject({ subject: 'userpass/ann', allowed: false, reason: 'no-rule' });
  });
});

describe('the audit search', () => {
  it('finds a secret by its name, also with its namespace', async () => {
    const both = [`anna (userpass) ${STRIPE}`, `ann (userpass) ${STRIPE}`];
    for (const path of ['kv/shop/stripe', 'kv/shop/*'])
      expect(await search({ path, outcome: 'refused' })).toEqual(both);
    expect(await search({ path: 'kv/shop/strip' })).toEqual([]);
    await server.write('sys/namespaces/team');
    await server.write('team/sys/mounts/app', { type: 'kv-v2' });
    await server.write('team/app/data/db', { data: { key: 'x' } });
    for (const path of ['team/app/db', 'team/app/data/db']) expect(await search({ path })).toHaveLength(1);
  });

  it('finds failed logins, and the requests of a deleted user', async () => {
    await server.write('auth/userpass/users/eve', { password: 'pw' });
    const eve = await login('eve');
    await server.call({ method: 'POST', path: 'auth/userpass/login/eve', body: { password: 'no' }, token: '' });
    await server.must({ method: 'DELETE', path: 'auth/userpass/users/eve' });
    await server.must({ method: 'DELETE', path: `identity/entity/id/${eve.entity_id}` });
    expect(await search({ name: 'userpass/eve' })).toEqual([
      'nobody auth/userpass/login/eve',
      'eve (userpass) auth/userpass/login/eve',
    ]);
  });

  it('uses only the names in the log for a caller who may not read the entity', async () => {
    const searches = rule(SEARCH, 'update', 'sudo');
    const reads = rule('identity/entity/id/*', 'read');
    const found = (token: string) =>
      Promise.all(['Ann Lee', 'userpass/ann'].map((name) => search({ name, path: STRIPE }, token)));
    const hers = [`ann (userpass) ${STRIPE}`];
    expect(await found(await tokenWith(searches))).toEqual([[], hers]);
    expect(await found(await tokenWith(searches, reads, rule('identity/entity/name/*', 'deny')))).toEqual([[], hers]);
    expect(await found(await tokenWith(searches, reads))).toEqual([hers, hers]);
  });
});

describe('an explanation', () => {
  it('says whose access it is about', async () => {
    expect((await explain({})).subject).toBe('your own token');
    expect((await explain({ accessor: ann.accessor })).subject).toBe('a token of ann (userpass)');
    const token = await tokenWith(rule('sys/capabilities-accessor', 'update'));
    expect((await explain({ accessor: ann.accessor }, token)).subject).toBe('the token with this accessor');
  });

  it("is not about the caller's token when only an entity is given", async () => {
    expect(await explain({ entity_id: ann.entity_id })).toMatchObject({ allowed: false });
  });

  it("proposes a rule for the secret's data, although the person cannot see the mount", async () => {
    const { grant } = await explain({ name: 'ann', path: 'kv/shop/stripe' });
    expect(grant).toContain(`path "${STRIPE}"`);
  });

  it('tells a session from the next login', async () => {
    await login('bob');
    await server.write('auth/userpass/users/bob', { token_policies: 'shop' });
    expect(await explain({ name: 'bob' })).toMatchObject({
      subject: 'the tokens of bob (userpass) with the policies default',
      allowed: false,
      other_logins: [{ subject: 'userpass/bob at the next login', allowed: true }],
    });
  });

  it.each([
    ['far', '10.0.0.0/8', '10.0.0.1', true],
    ['near', '127.0.0.0/8', '10.0.0.1', false],
  ])("does not take the caller's address for that of %s", async (name, cidr, address, allowed) => {
    await server.write(`auth/userpass/users/${name}`, { password: 'pw', policies: 'shop', token_bound_cidrs: cidr });
    expect(await explain({ name })).toMatchObject({ uncertain: true });
    const fromThere = await explain({ name, client_address: address });
    expect([fromThere.allowed, fromThere.uncertain]).toEqual([allowed, undefined]);
  });

  it('takes the name of a created token', async () => {
    await server.write('auth/token/create', { display_name: 'ci', policies: ['shop'] });
    expect(await explain({ name: 'token-ci' })).toMatchObject({
      subject: 'the tokens of token-ci with the policies default, shop',
      allowed: true,
    });
  });

  it('responds alike for any name to a caller who may not review access', async () => {
    const token = await tokenWith(rule('sys/capabilities-accessor', 'update'), rule('sys/access/of', 'read'));
    const known = await post(EXPLAIN, { path: STRIPE, name: 'ann' }, token);
    const unknown = await post(EXPLAIN, { path: STRIPE, name: 'nobody' }, token);
    expect([known.status, known.text]).toEqual([403, unknown.text]);
  });

  it("hides the users, policies and namespaces that the reviewer's policies hide", async () => {
    const token = await tokenWith(rule('sys/access/of', 'read', 'sudo'), rule('auth/userpass/users/anna', 'deny'));
    expect((await post(EXPLAIN, { path: STRIPE, name: 'anna' }, token)).status).toBe(403);
    expect((await post(EXPLAIN, { path: 'team/app/data/db', name: 'ann' }, token)).status).toBe(403);
    expect(await explain({ name: 'token-ci' }, token)).toMatchObject({ allowed: true, rules: [] });
  });

  it.each([
    [{ name: 'nobody' }, 'name: no user, role, alias or entity has this name'],
    [{ name: 'ann', accessor: 'a' }, 'name: cannot be combined'],
  ])('rejects %j', async (body, message) => {
    const { status, text } = await post(EXPLAIN, { path: STRIPE, ...body });
    expect([status, text]).toEqual([400, expect.stringContaining(message)]);
  });
});

describe('a name with its namespace', () => {
  const ROOT_ANN = 'ann (userpass) in the root namespace';
  const TENANT_ANN = 'ann (userpass) in bank/';
  const entityIds = { root: '', tenant: '' };
  const namesFound = async (prefix: string, name: string) => {
    const { data } = await server.write(prefix + SEARCH, { name, path: 'cubbyhole/visit' });
    return (data.entries as unknown as readonly Found[]).map((found) => found.client_name);
  };

  beforeAll(async () => {
    await server.write('sys/namespaces/bank');
    await server.write('bank/sys/auth/userpass', { type: 'userpass' });
    await server.write('bank/auth/userpass/users/ann', { password: 'pw' });
    const namesake = (await server.write('bank/auth/userpass/login/ann', { password: 'pw' })).auth;
    Object.assign(entityIds, { root: ann.entity_id, tenant: namesake.entity_id });
    for (const { client_token: token } of [ann, namesake]) await server.call({ path: 'bank/cubbyhole/visit', token });
  });

  it("never stands for a tenant's user of the same name", async () => {
    const removal = await post('bank/sys/access/remove', { name: ROOT_ANN, dry_run: true });
    const explanation = await post(`bank/${EXPLAIN}`, { name: ROOT_ANN, path: STRIPE });
    const list = await server.call({ path: `bank/identity/entity/id?list=true&search=${encodeURI(ROOT_ANN)}` });
    const incident = await server.write('bank/sys/incidents/report', { entity_id: ROOT_ANN });
    expect([removal.status, explanation.status, incident.data.tokens]).toEqual([400, 400, []]);
    expect(list.text).not.toContain(entityIds.tenant);
  });

  it.each([
    ['', ROOT_ANN, 'root'],
    ['', TENANT_ANN, 'tenant'],
    ['bank/', TENANT_ANN, 'tenant'],
  ] as const)('in %j, finds %j', async (prefix, name, whose) => {
    const { data } = await server.write(`${prefix}sys/access/remove`, { name, dry_run: true });
    expect(data.entity_id).toBe(entityIds[whose]);
  });

  it.each(['', 'bank/'])('in %j, finds only her audit entries', async (prefix) => {
    expect(await namesFound(prefix, ROOT_ANN)).toEqual([ROOT_ANN]);
    expect(await namesFound(prefix, TENANT_ANN)).toEqual(['ann (userpass)']);
  });

  it('is in the subject of a verdict', async () => {
    expect((await explain({ name: TENANT_ANN })).subject).toBe('userpass/ann, in the namespace bank/');
  });
});

describe('an incident report', () => {
  it('asks for no review of what the web UI requests by itself', async () => {
    const token = await tokenWith(rule('*', 'read', 'list', 'update', 'sudo'));
    const reads = ['secrets/search', 'checks', 'conditions', 'metrics', 'leases?type=irrevocable', 'quotas/config'];
    for (const path of [...reads, 'storage/raft/autopilot/state', 'access/of?name=ann'])
      await server.must({ path: `sys/${path}`, token });
    await explain({}, token);
    await search({}, token);
    const { data } = await server.write('sys/incidents/report', { token });
    expect(data.still_exposed).toMatchObject([{ type: 'token' }]);
  });

  it('revokes without an audit device, and says what is unknown', async () => {
    await server.must({ method: 'DELETE', path: 'sys/audit/file' });
    const incomplete = { complete: false, contained: false, device: '' };
    const report = await server.write('sys/incidents/report', { entity_id: 'ann' });
    expect(report.data).toMatchObject({ ...incomplete, tokens: [{ status: 'active' }] });
    expect(String(report.data.warnings)).toContain('no audit log was searched');
    const response = await server.write('sys/incidents/respond', { token: ann.client_token });
    expect(response.data).toMatchObject({ ...incomplete, tokens: [{ status: 'revoked' }] });
    expect((await server.call({ path: 'auth/token/lookup-self', token: ann.client_token })).status).toBe(403);
    expect((await post('sys/incidents/report', { entity_id: 'ann', device: 'file' })).status).toBe(400);
  });
});
