/* A restore rolls back what people wrote, and keeps what other systems depend on. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import type { RaftNode } from '@coffer/cluster';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { eventually } from '@coffer/testing';
import { TestServer } from './access/test-server.fixture.ts';
import type { Reply } from './access/test-server.fixture.ts';
import { RotatorMock } from './rotation/rotator-mock.fixture.ts';
import { STORE } from './storage/store.ts';
import type { Store } from './storage/store.ts';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const LEFTOVERS = 'sys/storage/raft/restore-leftovers';
const EXACT = '?repeat_revocations=false';

const server = await TestServer.start();
const endpoint = await RotatorMock.start();
afterAll(async () => {
  endpoint.close();
  await server.stop();
});

const json = async (call: Parameters<TestServer['call']>[0]) => JSON.parse((await server.call(call)).text || '{}');
const post = (path: string, body: object = {}, token?: string) =>
  json({ method: 'POST', path, body, ...(token && { token }) });
const save = async () => buffer(await server.begin({ path: SNAPSHOT }));
const restore = async (body: Buffer, query = '?repeat_revocations=true') =>
  (await json({ method: 'POST', path: SNAPSHOT + query, body })).data;
const leftovers = async () => Object.values((await json({ path: `${LEFTOVERS}?list=true` })).data?.key_info ?? {});
const encrypt = async (key: string) => (await post(`transit/encrypt/${key}`, { plaintext: btoa(key) })).data.ciphertext;
const decrypts = async (key: string, ciphertext: string) =>
  (await post(`transit/decrypt/${key}`, { ciphertext })).data !== undefined;
const exists = async (leaseId: string) => (await post('sys/leases/lookup', { lease_id: leaseId })).data?.id === leaseId;

async function logIn(user: string): Promise<string> {
  return (await post(`auth/userpass/login/${user}`, { password: 'password' })).auth.client_token;
}

async function addUser(user: string): Promise<void> {
  await server.write(`auth/userpass/users/${user}`, { password: 'password', token_policies: 'app' });
}

beforeAll(async () => {
  await server.write('sys/policies/acl/app', { policy: 'path "ssh/*" { capabilities = ["update"] }' });
  await server.write('sys/auth/userpass', { type: 'userpass' });
  await server.write('sys/mounts/transit', { type: 'transit' });
  await server.write('sys/mounts/ssh', { type: 'ssh' });
  await server.write('ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
});
afterEach(() => server.must({ method: 'DELETE', path: `${LEFTOVERS}/all` }));

it('keeps newer transit keys and versions, also in a later restore, and rolls their settings back', async () => {
  await server.write('transit/keys/orders');
  const older = await save();
  await server.write('cubbyhole/between', { key: 'value' });
  const newer = await save();
  await server.write('transit/keys/orders/rotate');
  await server.write('transit/keys/orders/config', { deletion_allowed: true });
  await server.write('transit/keys/new');
  const ciphertexts = { orders: await encrypt('orders'), new: await encrypt('new') };
  // The first restore makes the newer snapshot no ancestor of the present state.
  for (const snapshot of [older, newer]) {
    expect((await restore(snapshot)).kept).toEqual({ key: 2 });
    for (const [key, ciphertext] of Object.entries(ciphertexts)) expect(await decrypts(key, ciphertext)).toBe(true);
  }
  expect((await json({ path: 'transit/keys/orders' })).data.deletion_allowed).toBe(false);
  expect(await leftovers()).toEqual([]);
});

it('keeps the signing keys of OIDC and SPIFFE, and the wrapping key of Transit', async () => {
  await server.write('sys/namespaces/signer');
  await server.write('signer/sys/mounts/spiffe', { type: 'spiffe' });
  await server.write('signer/spiffe/config', { trust_domain: 'example.org', jwt_signing_algorithm: 'ES256' });
  await server.write('signer/identity/oidc/key/app', { algorithm: 'ES256', allowed_client_ids: 'saved' });
  await server.write('signer/identity/oidc/role/app', { key: 'app' });
  const snapshot = await save();
  await server.write('signer/identity/oidc/key/app/rotate', { verification_ttl: 0 });
  await server.write('signer/identity/oidc/key/app', { allowed_client_ids: 'later' });
  await server.write('signer/spiffe/config', { trust_domain: 'example.org', jwt_signing_algorithm: 'ES384' });
  const published = async () => [
    await json({ path: 'signer/identity/oidc/.well-known/keys' }),
    await json({ path: 'signer/spiffe/.well-known/keys' }),
    (await json({ path: 'transit/wrapping_key' })).data,
  ];
  const present = await published();
  expect((await restore(snapshot)).kept).toEqual({ 'signing-key': 2 });
  expect(await published()).toEqual(present);
  expect((await json({ path: 'signer/identity/oidc/key/app' })).data.allowed_client_ids).toEqual(['saved']);
});

it('keeps a key under another name if the snapshot has another key of its name', async () => {
  await server.write('transit/keys/twice');
  await server.write('transit/keys/twice/config', { deletion_allowed: true });
  const first = await encrypt('twice');
  const snapshot = await save();
  await server.must({ method: 'DELETE', path: 'transit/keys/twice' });
  const second = await encrypt('twice');
  await restore(snapshot);
  const [{ details }] = (await leftovers()) as [{ details: { kept_as: string } }];
  expect([await decrypts('twice', first), await decrypts(details.kept_as, second)]).toEqual([true, true]);
});

it('does not make a newer key exportable whose first version was trimmed', async () => {
  await server.write('transit/keys/trimmed', { exportable: true });
  await server.write('transit/keys/trimmed/config', { deletion_allowed: true });
  const snapshot = await save();
  await server.must({ method: 'DELETE', path: 'transit/keys/trimmed' });
  await server.write('transit/keys/trimmed');
  await server.write('transit/keys/trimmed/rotate');
  await server.write('transit/keys/trimmed/config', { min_decryption_version: 2, min_encryption_version: 2 });
  await server.write('transit/keys/trimmed/trim', { min_available_version: 2 });
  const ciphertext = await encrypt('trimmed');
  await restore(snapshot);
  expect(Object.keys((await json({ path: 'transit/export/encryption-key/trimmed' })).data.keys)).toEqual(['1']);
  const [{ details }] = (await leftovers()) as [{ details: { kept_as: string } }];
  expect(await decrypts(details.kept_as, ciphertext)).toBe(true);
});

it('lists an account that comes back with a password which may have been rotated before its deletion', async () => {
  await server.write('sys/mounts/db', { type: 'database' });
  await server.write('db/config/main', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@${new URL(endpoint.settings.url).host}/app`,
    username: 'steward',
    password: 'first',
    verify_connection: false,
  });
  const snapshot = await save();
  // The hidden copy of a connection that was just deleted has its last password.
  await server.must({ method: 'DELETE', path: 'db/config/main' });
  await restore(snapshot);
  expect(await leftovers()).toEqual([]);
  await server.must({ method: 'DELETE', path: 'sys/mounts/db' });
  await restore(snapshot);
  expect(await leftovers()).toMatchObject([{ mount: 'db/', name: 'main', details: { username: 'steward' } }]);
});

it('contains no incident while a key that the token may have read is listed', async () => {
  await server.write('sys/mounts/kv', { type: 'kv-v2' });
  await server.write('sys/policies/acl/reader', { policy: 'path "kv/data/*" { capabilities = ["read"] }' });
  await server.write('kv/data/vendor', { data: {} });
  await server.write('sys/secrets/rotations/kv/vendor', endpoint.settings);
  await server.write('sys/secrets/rotate/kv/vendor');
  const token = (await server.write('auth/token/create', { policies: 'reader' })).auth.client_token;
  const snapshot = await save();
  const { id } = (await server.write('sys/secrets/rotate/kv/vendor')).data;
  await server.must({ path: 'kv/data/vendor', token });
  await restore(snapshot, EXACT);
  const stillExposed = async () => (await post('sys/incidents/respond', { token })).data.still_exposed;
  // The first new version has the number of the one that the token has read.
  await stillExposed();
  const exposed = await stillExposed();
  expect(endpoint.ids).toContain(id);
  expect(exposed).toMatchObject([{ path: 'kv/vendor', remedy: expect.stringContaining(LEFTOVERS) }]);
  await server.must({ method: 'DELETE', path: `${LEFTOVERS}/all` });
  expect(await stillExposed()).toEqual([]);
});

it.each([
  ['its rotation', 'kv/data/value', 'kv/value'],
  ['its mount', 'later/data/value', 'later/value'],
])('contains no leaked value while a key of %s is listed', async (_, dataPath, path) => {
  const before = await save();
  if (path.startsWith('later/')) await server.write('sys/mounts/later', { type: 'kv-v2' });
  await server.write(dataPath, { data: {} });
  await server.write(`sys/secrets/rotations/${path}`, endpoint.settings);
  await server.write(`sys/secrets/rotate/${path}`);
  const snapshot = path.startsWith('later/') ? before : await save();
  await server.write(`sys/secrets/rotate/${path}`);
  const [value] = Object.values((await json({ path: dataPath })).data.data);
  await restore(snapshot, EXACT);
  // The replaced copy is the trace without which no report is contained.
  for (const key of [value, 'replaced']) await server.write('kv/data/copy', { data: { key } });
  const respond = async () => (await post('sys/incidents/respond', { value })).data;
  const report = await respond();
  expect(report.contained).toBe(false);
  expect(report.still_exposed).toMatchObject([{ remedy: expect.stringContaining(LEFTOVERS) }]);
  await server.must({ method: 'DELETE', path: `${LEFTOVERS}/all` });
  expect((await respond()).contained).toBe(true);
});

it('keeps nothing in an exact rollback, which a restore of a later snapshot undoes', async () => {
  await server.write('transit/keys/exact');
  await addUser('exact');
  const older = await save();
  await server.write('auth/userpass/users/exact/password', { password: 'replaced' });
  await server.write('transit/keys/exact/rotate');
  const ciphertext = await encrypt('exact');
  const newer = await save();
  await restore(older, EXACT);
  expect(await decrypts('exact', ciphertext)).toBe(false);
  expect(await leftovers()).toMatchObject([{ type: 'key', name: 'exact', details: { lost_versions: [2] } }]);
  expect((await restore(newer)).kept).toEqual({});
  expect(await decrypts('exact', ciphertext)).toBe(true);
});

it('keeps what was written after an exact rollback, if a later snapshot is restored', async () => {
  await server.write('transit/keys/parted');
  const older = await save();
  await server.write('cubbyhole/parted', { key: 'value' });
  const newer = await save();
  await restore(older, EXACT);
  await server.write('transit/keys/parted/rotate');
  const ciphertext = await encrypt('parted');
  expect((await restore(newer)).kept).toEqual({ key: 1 });
  expect(await decrypts('parted', ciphertext)).toBe(true);
});

it('keeps a newer lease, which ends with its user although its token serves no request', async () => {
  await addUser('ann');
  // Without its entity, the token would be denied anyway.
  await logIn('ann');
  const snapshot = await save();
  const token = await logIn('ann');
  const { lease_id: leaseId } = await post('ssh/creds/otp', { ip: '127.0.0.1' }, token);
  for (let round = 0; round < 2; round++) {
    expect(await restore(snapshot)).toMatchObject({ complete: true, kept: { lease: 1 } });
    expect([await exists(leaseId), await leftovers()]).toEqual([true, []]);
    expect((await server.call({ path: 'auth/token/lookup-self', token })).status).toBe(403);
  }
  await server.must({ method: 'DELETE', path: 'auth/userpass/users/ann' });
  await eventually('the lease ends', async () => !(await exists(leaseId)));
});

describe('a listed lease', () => {
  const CONFIRM = { 'x-coffer-confirm': 'true' };
  const send = (method: string, path: string, body?: object) => server.call({ method, path, body });
  const confirm = (method: string, path: string, body?: object) =>
    server.call({ method, path: `team/${path}`, body, headers: CONFIRM });
  const dismiss = () => server.must({ method: 'DELETE', path: `${LEFTOVERS}/all` });

  it('makes no restore incomplete that repeats the revocation of its token', async () => {
    await server.write('auth/userpass/users/cid', { password: 'password', token_policies: 'app', token_type: 'batch' });
    const { client_token: token, entity_id } = (await post('auth/userpass/login/cid', { password: 'password' })).auth;
    const snapshot = await save();
    await post('ssh/creds/otp', { ip: '127.0.0.1' }, token);
    await restore(snapshot, EXACT);
    expect((await send('POST', 'auth/token/revoke-batch', { entity_id })).status).toBe(400);
    expect(await restore(snapshot)).toMatchObject({ complete: true, repeated: { 'revoked batch-tokens': 1 } });
  });

  it('fails each revocation that covers it, until it is dismissed', async () => {
    const write = (path: string, body?: object, token?: string) => server.write(`team/${path}`, body, token);
    const issue = async (mount: string, token: string): Promise<string> =>
      (await post(`team/${mount}/creds/otp`, { ip: '127.0.0.1' }, token)).lease_id;
    const addEngine = async (mount: string) => {
      await write(`sys/mounts/${mount}`, { type: 'ssh' });
      await write(`${mount}/roles/otp`, { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
    };
    await server.write('sys/namespaces/team');
    await write('sys/policies/acl/app', { policy: 'path "*" { capabilities = ["update"] }' });
    await write('sys/auth/userpass', { type: 'userpass' });
    await write('auth/userpass/users/bob', { password: 'password', token_policies: 'app' });
    await addEngine('ssh');
    const login = (await write('auth/userpass/login/bob', { password: 'password' })).auth;
    const snapshot = await save();
    await addEngine('lost');
    const child = (await write('auth/token/create', {}, login.client_token)).auth.client_token;
    const batch = (await write('auth/token/create', { type: 'batch' }, login.client_token)).auth.client_token;
    const [leaseId] = [await issue('ssh', child), await issue('lost', batch)];
    await restore(snapshot, EXACT);
    await restore(snapshot);
    const known = await issue('ssh', login.client_token);
    const other = (await write('auth/token/create', { policies: 'app' })).auth.client_token;
    expect((await confirm('POST', 'auth/token/revoke', { token: other })).status).toBe(204);

    const requests = {
      lease: () => send('POST', 'team/sys/leases/revoke', { lease_id: leaseId }),
      queued: () => send('POST', 'sys/leases/revoke', { lease_id: leaseId, sync: false }),
      prefix: () => send('POST', 'team/sys/leases/revoke-prefix/ssh/creds'),
      unauthorized: () => send('POST', 'team/sys/leases/revoke-unauthorized/ssh/creds/otp', { policy_prefix: 'app' }),
      lostToken: () => confirm('POST', 'auth/token/revoke', { token: child }),
      batchTokens: () => confirm('POST', 'auth/token/revoke-batch', { entity_id: login.entity_id }),
      ancestor: () => confirm('POST', 'auth/token/revoke-accessor', { accessor: login.accessor }),
      method: () => confirm('DELETE', 'sys/auth/userpass'),
      tokenWithoutHeader: () => send('POST', 'team/auth/token/revoke', { token: child }),
      batchWithoutHeader: () => send('POST', 'team/auth/token/revoke-batch', { entity_id: login.entity_id }),
      accessorWithoutHeader: () => send('POST', 'team/auth/token/revoke-accessor', { accessor: login.accessor }),
      tokenPrefixWithoutHeader: () => send('POST', 'team/sys/leases/revoke-prefix/auth/userpass'),
      methodWithoutHeader: () => send('DELETE', 'team/sys/auth/userpass'),
      lostMount: () => send('DELETE', 'team/sys/mounts/lost'),
      remount: () => send('POST', 'team/sys/remount', { from: 'ssh', to: 'moved' }),
      mount: () => send('DELETE', 'team/sys/mounts/ssh'),
      namespace: () => send('DELETE', 'sys/namespaces/team'),
    };
    const failing = async (isFailure: (reply: Reply) => boolean) => {
      const names: string[] = [];
      for (const [name, request] of Object.entries(requests)) if (isFailure(await request())) names.push(name);
      return names;
    };
    const namesWayOut = ({ status, text }: Reply) =>
      status === 400 && text.includes('/creds/otp/') && text.includes(`coffer delete ${LEFTOVERS}/`);
    for (let round = 0; round < 2; round++) expect(await failing(namesWayOut)).toEqual(Object.keys(requests));
    expect((await post('team/sys/leases/lookup', { lease_id: known })).data).toBeUndefined();
    await server.must({ path: 'team/ssh/roles/otp' });
    await dismiss();
    // A namespace cannot be deleted while one of its mounts is being moved.
    requests.remount = () => send('GET', 'team/sys/mounts/ssh');
    expect(await failing(({ status }) => status >= 300)).toEqual([]);
  });

  it('fails the deletion of a namespace that the restore has lost with it', async () => {
    const snapshot = await save();
    await server.write('sys/namespaces/later');
    await server.write('later/sys/mounts/ssh', { type: 'ssh' });
    await server.write('later/ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
    const { lease_id: leaseId } = await post('later/ssh/creds/otp', { ip: '127.0.0.1' });
    await restore(snapshot, EXACT);
    const failure = { status: 400, text: expect.stringContaining(leaseId) };
    expect(await send('POST', 'sys/leases/revoke', { lease_id: leaseId })).toMatchObject(failure);
    expect(await send('DELETE', 'sys/namespaces/later')).toMatchObject(failure);
    await dismiss();
    await server.must({ method: 'DELETE', path: 'sys/namespaces/later' });
  });

  it('keeps an offboarding and an incident open, although the restore has lost its entity', async () => {
    await addUser('bob');
    const snapshot = await save();
    const token = await logIn('bob');
    const { lease_id: leaseId } = await post('ssh/creds/otp', { ip: '127.0.0.1' }, token);
    await restore(snapshot, EXACT);
    const namesLease = async () => {
      const removal = (await post('sys/access/remove', { name: 'userpass/bob' })).data;
      const incident = (await post('sys/incidents/respond', { token })).data;
      return [removal.remaining, incident.still_exposed].map((rows) => JSON.stringify(rows).includes(leaseId));
    };
    expect(await namesLease()).toEqual([true, true]);
    await dismiss();
    expect(await namesLease()).toEqual([false, false]);
  });

  it('needs logs that reach back to it, before the response to a value is complete', async () => {
    const snapshot = await save();
    await post('ssh/creds/otp', { ip: '127.0.0.1' });
    await restore(snapshot, EXACT);
    const query = { value: 'a-value-that-a-lease-may-have', start_time: new Date(Date.now() + 1).toISOString() };
    const isComplete = async () => (await post('sys/incidents/report', query)).data.complete;
    expect(await isComplete()).toBe(false);
    await dismiss();
    expect(await isComplete()).toBe(true);
  });
});

it('rejects the writes that it could not keep while it runs, and accepts them after it has failed', async () => {
  await server.write('transit/keys/busy');
  const snapshot = await save();
  const rotate = async () => (await server.call({ method: 'POST', path: 'transit/keys/busy/rotate' })).status;
  const statuses: number[] = [];
  const raft = server.application.get<Store>(STORE).backend as RaftNode;
  jest.spyOn(raft, 'restore').mockImplementationOnce(async () => {
    statuses.push(await rotate());
    throw new Error('the disk has failed');
  });
  await restore(snapshot);
  expect([...statuses, await rotate()]).toEqual([503, 200]);
});

describe('over a secret that only Coffer has, and that cannot be kept', () => {
  const errorOf = async (body: Buffer, path = SNAPSHOT) => {
    const { status, text } = await server.call({ method: 'POST', path, body });
    return status === 400 ? text : String(status);
  };

  it('changes nothing until the newer keys are deleted, or the rollback is exact', async () => {
    const snapshot = await save();
    await server.write('sys/namespaces/newer');
    await server.write('newer/sys/mounts/transit', { type: 'transit' });
    await server.write('newer/transit/keys/orders');
    for (const path of [SNAPSHOT, `${SNAPSHOT}-dry-run`])
      expect(await errorOf(snapshot, path)).toMatch(/key orders in newer\/transit\/.*-repeat-revocations=false/);
    await server.write('newer/transit/keys/orders/config', { deletion_allowed: true });
    await server.must({ method: 'DELETE', path: 'newer/transit/keys/orders' });
    expect(await errorOf(snapshot)).toBe('204');

    await server.write('ssh/config/ca', { key_type: 'ssh-ed25519' });
    expect(await errorOf(snapshot)).toMatch(/issuer \S+ in ssh\//);
    expect(await errorOf(snapshot, SNAPSHOT + EXACT)).toBe('204');
  });

  it.each(['consul', 'nomad'])('changes nothing until the bootstrap token of %s is replaced', async (type) => {
    await using other = createServer((_, response) =>
      response.end('{"ID":"first","SecretID":"first","AccessorID":"a"}'),
    );
    await once(other.listen(0, '127.0.0.1'), 'listening');
    const address = `http://127.0.0.1:${String((other.address() as AddressInfo).port)}`;
    const snapshot = await save();
    await server.write(`sys/mounts/${type}`, { type });
    await server.write(`${type}/config/access`, { address });
    expect(await errorOf(snapshot)).toContain(`connection config/access in ${type}/`);
    await server.write(`${type}/config/access`, { address, token: 'known' });
    expect(await errorOf(snapshot)).toBe('204');
    expect(await leftovers()).toMatchObject([{ mount: `${type}/`, name: 'config/access' }]);
  });
});

const PLACE = 'http://127.0.0.1:1';

it.each([
  ['consul', 'config/access', 'token', { address: PLACE }],
  ['nomad', 'config/access', 'token', { address: PLACE }],
  ['rabbitmq', 'config/connection', 'password', { connection_uri: PLACE, username: 'a', verify_connection: false }],
  ['kubernetes', 'config', 'service_account_jwt', { kubernetes_host: PLACE, disable_local_ca_jwt: true }],
])('keeps the replaced credential of %s, but sends it to no other server', async (type, key, field, settings) => {
  const path = `own-${type}/`;
  const configure = (credential: string, place = PLACE) =>
    server.write(path + key, { ...JSON.parse(JSON.stringify(settings).replace(PLACE, place)), [field]: credential });
  const stored = async () => {
    const services = server.node.services();
    const bytes = await services?.barrier.get(`${services.router.mount(ROOT_NAMESPACE, path)?.storagePrefix}${key}`);
    return Buffer.from(bytes ?? []).toString();
  };
  await server.write(`sys/mounts/own-${type}`, { type });
  await configure('leaked');
  const snapshot = await save();
  await configure('fresh');
  await restore(snapshot);
  expect(await stored()).toContain('fresh');
  await configure('foreign', 'http://127.0.0.1:2');
  await restore(snapshot);
  expect(await stored()).toMatch(/127\.0\.0\.1:1.*fresh/);
});

it("gives a secret the vendor's current key, although its rotation is newer than the snapshot", async () => {
  await server.write('sys/mounts/apps', { type: 'kv-v2' });
  await server.write('apps/data/mail', { data: { HOST: 'mail' } });
  const snapshot = await save();
  await server.write('sys/secrets/rotations/apps/mail', endpoint.settings);
  await server.write('sys/secrets/rotate/apps/mail');
  const served = async () => (await json({ path: 'apps/data/mail' })).data.data;
  const rotated = await served();
  await restore(snapshot);
  expect(await served()).toEqual(rotated);
  expect(await leftovers()).toMatchObject([{ type: 'secret-rotation', name: 'apps/mail' }]);
});
