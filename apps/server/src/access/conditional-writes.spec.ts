/* `X-Coffer-ETag` and `X-Coffer-If-Match`, for ordinary users of a namespace. */
import { generateKeyPairSync } from 'node:crypto';
import { ROOT_TOKEN, TestServer } from './test-server.fixture.ts';
import type { Reply } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}\n`;
const APPROVAL = 'control_group = { factor "f" {\nidentity { group_names = ["leads"] } } }';
const CONFLICT = { status: 400, details: [{ type: 'cas-mismatch' }] };
const INVENTED = 'A'.repeat(43);
const PUBLIC_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' });

function client(token: string) {
  const send = async (method: string, path: string, body?: object, more = {}) => {
    const type = method === 'PATCH' && { 'content-type': 'application/merge-patch+json' };
    const headers = { 'x-coffer-details': 'true', 'x-coffer-approval': 'request', ...type, ...more };
    const reply = await server.call({ method, path: `team/${path}`, body, token, headers });
    const parsed = JSON.parse(reply.text || '{}') as { data?: object; wrap_info?: { accessor: string } };
    return { ...reply, ...parsed, etag: reply.headers['x-coffer-etag'] };
  };
  return {
    send,
    etagOf: async (path: string) => (await send('GET', path)).etag,
    writeIf: (etag: unknown, path: string, body?: object, method = 'POST') =>
      send(method, path, body, { 'x-coffer-if-match': String(etag) }),
  };
}

async function user(name: string, policy: string) {
  await server.write(`team/sys/policies/acl/${name}`, { policy });
  const { auth } = await server.write('team/auth/token/create/user', { entity_alias: name, policies: [name] });
  return { ...client(auth.client_token), entityId: auth.entity_id };
}

await server.write('sys/namespaces/team');
await server.write('team/auth/token/roles/user', { allowed_entity_aliases: '*', orphan: true });
await server.write('team/sys/auth/userpass', { type: 'userpass' });
await server.write('team/sys/auth/jwt', { type: 'jwt' });
for (const [path, type] of Object.entries({ kv1: 'kv', kv2: 'kv-v2', pki: 'pki' }))
  await server.write(`team/sys/mounts/${path}`, { type });
const root = client(ROOT_TOKEN);
const admin = await user('admin', rule('*', 'create read update patch delete list sudo'));
const writer = await user('writer', rule('kv*', 'create update'));
const requester = await user('requester', rule('kv*', 'create read update', APPROVAL));
const lead = await user('lead', rule('sys/control-group/authorize', 'update'));
await server.write('team/identity/group/name/leads', { member_entity_ids: [lead.entityId] });

async function approved(held: ReturnType<typeof root.send>) {
  const accessor = (await held).wrap_info?.accessor;
  expect((await lead.send('POST', 'sys/control-group/authorize', { accessor })).status).toBe(200);
  return requester.send('POST', 'sys/control-group/run', { accessor });
}

beforeEach(() => server.write('team/kv1/app', { a: 'old' }));

it.each<[string, (index: number) => object]>([
  ['kv1/app', (a) => ({ a })],
  ['kv2/data/app', (a) => ({ data: { a } })],
  ['kv2/metadata/app', (a) => ({ max_versions: a })],
  ['pki/roles/web', (ttl) => ({ ttl })],
  ['identity/entity/name/ann', (a) => ({ policies: `p${String(a)}` })],
  ['sys/policies/acl/app', (a) => ({ policy: rule(String(a), 'read') })],
  ['sys/mounts/pki/tune', (a) => ({ default_lease_ttl: a })],
  ['auth/token/roles/app', (period) => ({ token_period: period })],
])('lets one of concurrent writes to %s succeed', async (path, body) => {
  await server.write(`team/${path}`, body(100));
  const etag = await admin.etagOf(path);
  const replies = await Promise.all(Array.from({ length: 10 }, (_, at) => admin.writeIf(etag, path, body(at + 1))));
  expect(replies.filter(({ status }) => status >= 300)).toMatchObject(Array(9).fill(CONFLICT));
});

it.each<[string, (index: number) => object]>([
  ['sys/quotas/tenant/team', (a) => ({ max_mounts: 100 + a })],
  ['sys/events/webhooks/hook', (a) => ({ url: 'https://receiver.invalid', event_types: `never/${String(a)}` })],
  ['sys/sync/config', (a) => ({ queue_capacity: a })],
  ['sys/internal/counters/config', (a) => ({ default_report_months: a })],
  ['sys/storage/raft/autopilot/configuration', (a) => ({ max_trailing_logs: 1000 + a })],
  ['team/auth/jwt/config', (a) => ({ jwt_validation_pubkeys: PUBLIC_KEY, bound_issuer: String(a) })],
])('lets one of concurrent writes to %s succeed, although only the leader reads it', async (path, body) => {
  for (const start of [0, 10]) {
    const read = await server.call({ path, headers: { 'x-coffer-details': 'true' } });
    // This changes the tenant's usage.
    await server.write('team/auth/token/create', { policies: ['default'], ttl: '1h' });
    const headers = { 'x-coffer-details': 'true', 'x-coffer-if-match': String(read.headers['x-coffer-etag']) };
    const replies = await Promise.all(
      [1, 2, 3].map((at) => server.call({ method: 'POST', path, headers, body: body(start + at) })),
    );
    const rejected = replies.filter(({ status }) => status >= 300).map(({ text }) => text);
    expect(rejected).toEqual(Array(2).fill(expect.stringContaining('cas-mismatch')));
  }
});

it("ignores a lease quota's counter, but not its limit", async () => {
  const path = 'sys/quotas/lease-count/team';
  await server.write(path, { path: 'team/', max_leases: 1000 });
  const read = () => server.call({ path, headers: { 'x-coffer-details': 'true' } });
  const counterOf = ({ text }: Reply) => (JSON.parse(text) as { data: { counter: number } }).data.counter;
  const before = await read();
  await server.write('team/auth/token/create', { policies: ['default'], ttl: '1h' });
  expect(counterOf(await read())).toBe(counterOf(before) + 1);
  const headers = { 'x-coffer-details': 'true', 'x-coffer-if-match': String(before.headers['x-coffer-etag']) };
  const write = (limit: number) =>
    server.call({ method: 'POST', path, headers, body: { path: 'team/', max_leases: limit } });
  expect((await write(2000)).status).toBe(204);
  expect((await write(3000)).text).toContain('cas-mismatch');
});

it('creates and deletes only what was read', async () => {
  const absent = await admin.etagOf('kv1/new');
  expect((await admin.writeIf(absent, 'kv1/new', { a: 1 })).status).toBe(204);
  for (const method of ['POST', 'DELETE'])
    expect(await admin.writeIf(absent, 'kv1/new', method === 'POST' ? { a: 2 } : undefined, method)).toMatchObject(
      CONFLICT,
    );
  const { data, etag } = await admin.send('GET', 'kv1/new');
  expect(data).toEqual({ a: 1 });
  expect((await admin.writeIf(etag, 'kv1/new', undefined, 'DELETE')).status).toBe(204);
});

it.each(['destroy', 'undelete'])("makes a %s of versions conditional on the secret's metadata", async (action) => {
  await server.write(`team/kv2/data/${action}`, { data: { a: '1' } });
  const stale = await admin.etagOf(`kv2/metadata/${action}`);
  await server.write(`team/kv2/data/${action}`, { data: { a: '2' } });
  const writeIf = (etag: unknown) => admin.writeIf(etag, `kv2/${action}/${action}`, { versions: [1] });
  expect(await writeIf(stale)).toMatchObject(CONFLICT);
  expect((await writeIf(await admin.etagOf(`kv2/metadata/${action}`))).status).toBe(204);
});

it('makes the configuration of a Transit key conditional on the key', async () => {
  await server.write('team/sys/mounts/transit', { type: 'transit' });
  await server.write('team/transit/keys/key');
  const stale = await admin.etagOf('transit/keys/key');
  await server.write('team/transit/keys/key/rotate');
  const writeIf = (etag: unknown) => admin.writeIf(etag, 'transit/keys/key/config', { min_decryption_version: 1 });
  expect(await writeIf(stale)).toMatchObject(CONFLICT);
  expect((await writeIf(await admin.etagOf('transit/keys/key'))).status).toBe(200);
});

describe('a merge of entities', () => {
  const MERGE = 'identity/entity/merge';

  async function readEntities() {
    const target = String((await server.write('team/identity/entity')).data.id);
    const source = String((await server.write('team/identity/entity')).data.id);
    const etags = await Promise.all([target, source].map((id) => admin.etagOf(`identity/entity/id/${id}`)));
    return { target, source, etags, body: { to_entity_id: target, from_entity_ids: [source] } };
  }

  it('takes the ETags of the target and the sources, in that order', async () => {
    const { etags, body } = await readEntities();
    expect(await admin.writeIf(etags.toReversed().join(', '), MERGE, body)).toMatchObject(CONFLICT);
    expect((await admin.writeIf(etags[0], MERGE, body)).text).toContain('X-Coffer-If-Match: expected 2 ETags');
    expect((await admin.writeIf(etags.join(', '), MERGE, body)).status).toBe(204);
  });

  it.each(['target', 'source'] as const)('fails if the %s has changed', async (changed) => {
    const { etags, body, ...ids } = await readEntities();
    await server.write(`team/identity/entity/id/${ids[changed]}`, { policies: 'theirs' });
    expect(await admin.writeIf(etags.join(', '), MERGE, body)).toMatchObject(CONFLICT);
    expect((await root.send('GET', `identity/entity/id/${ids.source}`)).status).toBe(200);
  });

  it('fails if an ID leads to no entity', async () => {
    const { etags, body } = await readEntities();
    for (const id of ['unknown', 'a/b', ''])
      expect((await admin.writeIf(etags.join(', '), MERGE, { ...body, to_entity_id: id })).status).toBe(400);
  });
});

describe('create_only', () => {
  it('keeps an MFA method that has the name', async () => {
    const create = (issuer: string) =>
      admin.send('POST', 'identity/mfa/method/totp', { method_name: 'phone', issuer, create_only: true });
    expect((await create('first')).status).toBe(200);
    expect((await create('second')).text).toContain('method_name: an MFA method with this name already exists');
    expect((await root.send('GET', 'sys/mfa/method/totp/phone')).data).toMatchObject({ issuer: 'first' });
  });

  describe.each([
    ['identity/mfa/method/totp', { method_name: 'kept', issuer: 'Coffer' }],
    ['identity/entity', { name: 'kept' }],
    ['identity/group', { name: 'kept' }],
  ])('of %s', (path, body) => {
    beforeAll(() => server.write(`team/${path}`, body));

    it.each([
      ['', { create_only: '' }, 'create_only: expected true or false'],
      ['', { create_only: null }, 'create_only: expected true or false'],
      ['', { createonly: true }, 'did you mean create_only?'],
      ['?create_only=true', {}, 'create_only must be sent in the top level of the body'],
    ])('is not dropped from "%s" with %j', async (query, more, error) => {
      const { status, text } = await admin.send('POST', path + query, { ...body, ...more });
      expect([status, text]).toEqual([400, expect.stringContaining(error)]);
    });
  });

  it('is rejected by a route that lacks it', async () => {
    const { text } = await admin.send('POST', 'sys/policies/acl/other', {
      policy: rule('*', 'deny'),
      create_only: true,
    });
    expect(text).toContain('create_only is not supported by this operation');
  });

  it("keeps a group's alias", async () => {
    const { data: group } = await server.write('team/identity/group', { type: 'external' });
    const { accessor } = (await root.send('GET', 'sys/auth/jwt')).data as { accessor: string };
    const alias = { canonical_id: group.id, mount_accessor: accessor, create_only: true };
    const create = (name: string, more = {}) => admin.send('POST', 'identity/group-alias', { ...alias, name, ...more });
    const { id } = (await create('first')).data as { id: string };
    expect((await create('second')).text).toContain('an alias of this group already exists');
    expect((await create('second', { id })).text).toContain('create_only cannot be combined with id');
    expect((await root.send('GET', `identity/group-alias/id/${id}`)).data).toMatchObject({ name: 'first' });
  });
});

describe.each(['POST', 'PATCH'])('the options of a %s in KV version 2', (method) => {
  beforeAll(() => server.write('team/kv2/data/options', { data: { a: 'old' } }));

  it('are rejected in the query string', async () => {
    const path = `kv2/data/options?options=${encodeURIComponent('{"cas":0}')}`;
    expect((await admin.send(method, path, { data: {} })).text).toContain('options must be sent in the top level');
    expect((await admin.send(method, path, { data: {}, options: {} })).status).toBe(400);
  });

  it.each([{}, null])('may be %j, as clients send them', async (options) => {
    expect((await admin.send(method, 'kv2/data/options', { data: {}, options })).status).toBe(200);
  });
});

describe('cas_created_time', () => {
  const create = async (path: string, a: string) =>
    (await server.write(`team/kv2/data/${path}`, { data: { a } })).data.created_time;
  const send = (method: string, path: string, createdTime: unknown) => {
    const options = { cas: 1, cas_created_time: createdTime };
    if (method !== 'DELETE') return admin.send(method, `kv2/data/${path}`, { data: { a: 'mine' }, options });
    return admin.send(method, `kv2/data/${path}?options=${encodeURIComponent(JSON.stringify(options))}`);
  };

  it.each(['POST', 'PATCH', 'DELETE'])('stops a %s of a secret that was recreated', async (method) => {
    const path = `recreated-${method}`;
    const first = await create(path, 'first');
    let second = first;
    while (second === first) {
      await root.send('DELETE', `kv2/metadata/${path}`);
      second = await create(path, 'theirs');
    }
    expect(await send(method, path, first)).toMatchObject(CONFLICT);
    expect((await root.send('GET', `kv2/data/${path}`)).data).toMatchObject({ data: { a: 'theirs' } });
    expect((await send(method, path, second)).status).toBeLessThan(300);
  });

  it('is "deleted" for a write that must not replace an undeleted version', async () => {
    await create('undeleted', 'kept');
    expect(await send('POST', 'undeleted', 'deleted')).toMatchObject(CONFLICT);
    await root.send('DELETE', 'kv2/data/undeleted');
    expect((await send('POST', 'undeleted', 'deleted')).status).toBe(200);
  });

  it.each([1, '', null, {}])('is rejected as %j', async (createdTime) => {
    const body = { data: {}, options: { cas_created_time: createdTime } };
    expect((await admin.send('POST', 'kv2/data/invalid', body)).text).toContain('expected a created_time');
  });
});

it('notices what cas does not: a deleted, undeleted or destroyed version', async () => {
  await server.write('team/kv2/data/versions', { data: { a: 1 } });
  for (const action of ['delete', 'undelete', 'destroy']) {
    const etag = await admin.etagOf('kv2/data/versions');
    await server.write(`team/kv2/${action}/versions`, { versions: [1] });
    for (const method of ['POST', 'PATCH'])
      expect(await admin.writeIf(etag, 'kv2/data/versions', { data: {}, options: { cas: 1 } }, method)).toMatchObject(
        CONFLICT,
      );
  }
});

it("does not pass the write's fields to the read", async () => {
  await server.write('team/kv2/data/fields', { data: { a: 1 } });
  const etag = await admin.etagOf('kv2/data/fields');
  await server.write('team/kv2/data/fields', { data: { a: 2 } });
  expect(await admin.writeIf(etag, 'kv2/data/fields', { data: {}, version: 1 })).toMatchObject(CONFLICT);
});

it.each(['kv1/app', 'kv1/absent'])('joins an approved read of %s to an approved write', async (path) => {
  const held = requester.send('GET', path);
  expect((await held).etag).toBeUndefined();
  const { etag } = await approved(held);
  expect((await approved(requester.writeIf(etag, path, { a: 'new' }))).status).toBe(204);
  expect(await requester.writeIf(etag, path, { a: 'stale' })).toMatchObject(CONFLICT);
  expect((await root.send('GET', path)).data).toEqual({ a: 'new' });
});

describe('confirms no guess', () => {
  it('by the ETag of another path with the same value', async () => {
    await server.write('team/kv1/guess', { a: 'old' });
    expect(await writer.etagOf('kv1/app')).toBeUndefined();
    expect(await writer.writeIf(await root.etagOf('kv1/guess'), 'kv1/app', { a: 1 })).toMatchObject(CONFLICT);
  });

  it('of a field that reads omit', async () => {
    await server.write('team/auth/userpass/users/ann', { password: 'old' });
    const etag = await admin.etagOf('auth/userpass/users/ann');
    expect((await admin.writeIf(etag, 'auth/userpass/users/ann', { password: 'new' })).status).toBe(204);
    expect(await admin.etagOf('auth/userpass/users/ann')).toBe(etag);
  });

  it.each(['old', 'wrong'])('by the outcome of a held write, after writing "%s"', async (a) => {
    const held = requester.send('POST', 'kv1/app', { a: 'new' });
    await held;
    await writer.send('POST', 'kv1/app', { a });
    expect((await approved(held)).text).toContain('has changed since this request was made');
  });

  it('without the right to write', async () => {
    for (const etag of [INVENTED, await root.etagOf('kv1/app')])
      expect((await lead.writeIf(etag, 'kv1/app', { a: 1 })).status).toBe(403);
  });
});

it.each<[string, object]>([
  ['kv1/app', { 'x-coffer-details': 'false' }],
  ['kv1/app', { 'x-vault-wrap-ttl': '1m' }],
  ['kv1/app?version=1', {}],
  ['kv1/?list=true', {}],
  ['sys/mounts', {}],
])('returns no ETag for %s with %j', async (path, headers) => {
  expect(await admin.send('GET', path, undefined, headers)).toMatchObject({ status: 200, etag: undefined });
});

it.each([
  ['POST', 'kv1/app', ''],
  ['POST', 'kv1/app', '*'],
  ['POST', 'kv1/app', `${INVENTED}, ${INVENTED}`],
  ['GET', 'kv1/app', INVENTED],
  ['POST', 'auth/token/create', INVENTED],
  ['POST', 'auth/userpass/login/ann', INVENTED],
])('rejects %s %s with the header "%s"', async (method, path, etag) => {
  const { status, text } = await admin.writeIf(etag, path, method === 'GET' ? undefined : { password: 'p' }, method);
  expect([status, text]).toEqual([400, expect.stringContaining('X-Coffer-If-Match: ')]);
  expect((await root.send('GET', 'kv1/app')).data).toEqual({ a: 'old' });
});
