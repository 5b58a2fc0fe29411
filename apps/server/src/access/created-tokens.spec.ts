/* A created token can do no more than its creator, unless a token role or `sudo` delegates it. */
import { jest } from '@jest/globals';
import { systemClock } from '@coffer/kernel';
import { SeededRandom } from '@coffer/testing';
import { TestServer } from './test-server.fixture.ts';
import type { Call } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const SEEDS = Array.from({ length: 24 }, (_, at) => at + 1);
const ALL = ['create', 'read', 'update', 'delete', 'list'];
const SECRETS = ['kv/hr/pay', 'kv/hr/ann', 'kv/dev/app'];
const TEAM = '{{identity.entity.metadata.team}}';
const PATTERNS = [...SECRETS, 'kv/hr/*', 'kv/+/pay', 'kv/dev/*', `kv/${TEAM}/*`, `kv/${TEAM}/pay`];
const CONSTRAINTS = [
  '',
  'allowed_parameters = { "note" = ["plain"] }',
  'denied_parameters = { "note" = ["special"] }',
  'required_parameters = ["ticket"]',
  'min_wrapping_ttl = 60',
  'max_wrapping_ttl = 10',
  'allowed_client_cidrs = ["192.0.2.0/24"]',
  'mfa_methods = ["phone"]',
  'control_group = { factor "f" { identity { group_names = ["managers"] } } }',
  'expiration = "2001-01-01T00:00:00Z"',
  'expiration = "2999-01-01T00:00:00Z"',
];

const rule = (path: string, capabilities: readonly string[], constraint = ''): string =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities)}\n${constraint}\n}\n`;

await server.write('sys/namespaces/pay');
for (const namespace of ['', 'pay/']) {
  await server.write(`${namespace}sys/mounts/kv`, { type: 'kv' });
  await server.write(`${namespace}sys/mfa/method/totp/phone`, { issuer: 'Coffer' });
  await server.write(`${namespace}auth/token/roles/person`, { allowed_entity_aliases: '*' });
  await server.write(`${namespace}auth/token/roles/app`, { allowed_policies: 'wide' });
  const policy = rule('kv/*', ALL) + rule('auth/token/create*', ['update']);
  await server.write(`${namespace}sys/policies/acl/wide`, { policy });
}

function drawPolicy(random: SeededRandom): string {
  const rules = random.sample(PATTERNS, random.between(1, 3)).map((path) => {
    if (random.chance(200)) return rule(path, random.pick([['deny'], []]));
    const capabilities = random.chance(500) ? ALL : random.sample(ALL, random.between(1, 4));
    return rule(path, capabilities, random.pick(CONSTRAINTS));
  });
  return rules.join('');
}

interface Token {
  readonly token: string;
  readonly policies: readonly string[];
}

/** A person whose token and entity have these policies, beside `wide`. */
async function logIn(namespace: string, name: string, ofToken: readonly string[], ofEntity: string) {
  const names = ofToken.map((_, at) => `${name}-${String(at)}`);
  for (const [at, policy] of ofToken.entries())
    await server.write(`${namespace}sys/policies/acl/${name}-${String(at)}`, { policy });
  await server.write(`${namespace}sys/policies/acl/${name}`, { policy: ofEntity });
  const policies = ['wide', ...names];
  const { auth } = await server.write(`${namespace}auth/token/create/person`, { entity_alias: name, policies });
  const entityPath = `${namespace}identity/entity/id/${auth.entity_id}`;
  await server.write(entityPath, { policies: [name], metadata: { team: 'hr' } });
  return { token: auth.client_token, policies, entityPath, entityId: auth.entity_id };
}

function requestsIn(namespace: string): readonly Call[] {
  return SECRETS.flatMap((secret) => {
    const path = namespace + secret;
    return [
      { path },
      { path, headers: { 'x-vault-wrap-ttl': '30' } },
      { path, method: 'POST', body: { note: 'plain' } },
      { path, method: 'POST', body: { note: 'special', ticket: '1' } },
      { path: path.replace(/\w+$/, ''), method: 'LIST' },
    ];
  });
}

/** The requests that the server carries out for a token. One that waits for approval is not among them. */
async function servedTo(token: string, namespace: string): Promise<readonly string[]> {
  const served = requestsIn(namespace).map(async (request) => {
    const { status, text } = await server.call({ ...request, token });
    const asksForWrapping = request.headers !== undefined;
    const wrapped = (JSON.parse(text || '{}') as { wrap_info?: { token: string } | null }).wrap_info;
    if (status >= 300 || (wrapped && !asksForWrapping)) return [];
    const unwrapped = wrapped && (await server.call({ method: 'POST', path: 'sys/wrapping/unwrap', ...wrapped }));
    return !unwrapped || unwrapped.status < 300 ? [JSON.stringify(request)] : [];
  });
  return (await Promise.all(served)).flat();
}

async function create(by: string, path: string, body: object): Promise<string> {
  return (await server.write(path, body, by)).auth.client_token;
}

const statusOf = async (token: string, path = 'kv/hr/pay'): Promise<number> =>
  (await server.call({ path, token })).status;

for (const namespace of ['', 'pay/'])
  for (const secret of SECRETS) await server.write(namespace + secret, { note: 'plain' });

it.each(SEEDS)('serves a created token only what its creator is served, seed %d', async (seed) => {
  const random = new SeededRandom(seed);
  const namespace = random.pick(['', 'pay/']);
  const ofToken = [drawPolicy(random), drawPolicy(random)];
  const person = await logIn(namespace, `seed${String(seed)}`, ofToken, drawPolicy(random));
  let creator: Token = person;
  let allowed = await servedTo(creator.token, namespace);
  const ofPerson = allowed;

  const twin = await create(person.token, `${namespace}auth/token/create`, {});
  expect(await servedTo(twin, namespace)).toEqual(allowed);

  const routes = [1, 2, 3].map(() => random.pick(['create', 'create-orphan']));
  for (const [depth, route] of routes.entries()) {
    const policies = creator.policies.filter((name) => name === 'wide' || random.chance(400));
    const type = depth === routes.length - 1 ? random.pick(['service', 'batch']) : 'service';
    const token = await create(creator.token, `${namespace}auth/token/${route}`, { policies, type });
    const served = await servedTo(token, namespace);
    expect(allowed).toEqual(expect.arrayContaining([...served]));
    creator = { token, policies };
    allowed = served;
  }

  // An orphan outlives what its creator's entity had, and gains nothing by that.
  const orphan = await create(person.token, `${namespace}auth/token/create-orphan`, { policies: ['wide'] });
  await server.write(person.entityPath, { policies: [], metadata: { team: 'other' } });
  expect(ofPerson).toEqual(expect.arrayContaining([...(await servedTo(orphan, namespace))]));
});

describe('a creator with a deny', () => {
  const DENY = rule('kv/hr/pay', ['deny']);
  const NOTHING = rule('other', ['read']);
  const narrowed = (by: string, path = 'auth/token/create') => create(by, path, { policies: ['wide'] });

  it('passes on all else, and a change of its policy at once', async () => {
    const child = await narrowed((await logIn('', 'changed', [DENY], NOTHING)).token);
    expect([await statusOf(child), await statusOf(child, 'kv/hr/ann')]).toEqual([403, 200]);
    await server.write('sys/policies/acl/changed-0', { policy: rule('kv/hr/ann', ['list']) });
    expect([await statusOf(child), await statusOf(child, 'kv/hr/ann')]).toEqual([200, 403]);
  });

  it("is named in the explanation, and shows in the token's capabilities", async () => {
    const child = await narrowed((await logIn('', 'explained', [DENY + rule('kv/dev/*', ['read'])], NOTHING)).token);
    const explained = await server.write('sys/internal/explain', { path: 'kv/hr/pay' }, child);
    expect(JSON.stringify(explained.data)).toContain("the token's creator");
    const { data } = await server.write('sys/capabilities-self', { paths: ['kv/hr/pay', 'kv/dev/app'] }, child);
    expect(data).toMatchObject({ 'kv/hr/pay': ['deny'], 'kv/dev/app': ['read'] });
  });

  it('delegates by a token role, also through a child', async () => {
    const child = await narrowed((await logIn('', 'role', [DENY], NOTHING)).token);
    const delegate = await narrowed(child, 'auth/token/create/app');
    expect([await statusOf(delegate), await statusOf(await narrowed(delegate))]).toEqual([200, 200]);
  });

  it('delegates by sudo', async () => {
    const { token } = await logIn('', 'sudo', [DENY], rule('auth/token/create*', ['update', 'sudo']));
    expect(await statusOf(await narrowed(token))).toBe(200);
  });

  it('gives no child the sudo that a narrower rule takes from it', async () => {
    const policies = [rule('auth/token/create*', ['update', 'sudo']), rule('auth/token/create', ['update'])];
    const { token } = await logIn('', 'hidden', policies, NOTHING);
    const child = await create(token, 'auth/token/create', { policies: ['hidden-0'] });
    await expect(narrowed(child)).rejects.toThrow('child policies must be subset of parent');
  });

  it("keeps it from a grandchild that a tenant's sudo created", async () => {
    const { token, entityId } = await logIn('', 'tenant', [rule('pay/kv/hr/pay', ['deny'])], NOTHING);
    await server.write('pay/sys/policies/acl/admin', { policy: rule('*', [...ALL, 'sudo']) });
    await server.write('pay/identity/group', { member_entity_ids: [entityId], policies: ['admin'] });
    const grandchild = await narrowed(await narrowed(token), 'pay/auth/token/create');
    expect(await statusOf(grandchild, 'pay/kv/hr/pay')).toBe(403);
    expect(await statusOf(grandchild, 'pay/kv/hr/ann')).toBe(200);
  });
});

it.each([1, 2])('lets no token with %d uses create one', async (uses) => {
  const { auth } = await server.write('auth/token/create', { policies: ['wide'], num_uses: uses });
  await expect(create(auth.client_token, 'auth/token/create-orphan', {})).rejects.toThrow('restricted use token');
});

it("counts an OIDC client's max_age from the login, and not from a child's creation", async () => {
  const redirect = 'https://app.example.com/callback';
  await server.write('identity/oidc/client/app', { redirect_uris: [redirect], assignments: ['allow_all'] });
  const { client_id } = (await server.must({ path: 'identity/oidc/client/app' })).data;
  const { token } = await logIn('', 'stale', [], rule('other', ['read']));
  const nowMs = systemClock.nowMs.bind(systemClock);
  const later = jest.spyOn(systemClock, 'nowMs').mockImplementation(() => nowMs() + 20_000);
  const child = await create(token, 'auth/token/create', {});
  const authorize = async (maxAge: number): Promise<string> => {
    const body = { client_id, redirect_uri: redirect, scope: 'openid', response_type: 'code', max_age: maxAge };
    const path = 'identity/oidc/provider/default/authorize';
    return (await server.call({ method: 'POST', path, body, token: child })).text;
  };
  const replies = [await authorize(10), await authorize(600)];
  later.mockRestore();
  expect(replies).toEqual([expect.stringContaining('max_age_violation'), expect.stringContaining('"code"')]);
});
