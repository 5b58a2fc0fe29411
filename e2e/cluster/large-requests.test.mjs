/** The largest inputs that users bring, on Raft with default settings, through a standby. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomBytes, randomUUID, sign } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';

let cluster;
let active;
let standby;

const range = (length, make) => Array.from({ length }, (_, at) => make(at));
const ask = (method, path, body) => must({ url: standby.url, token: cluster.token }, method, path, body);
const send = (method, path, body, token = cluster.token) => call(standby.url, method, path, { token, body });

/** Writes at the active node, 50 at a time. @returns the responses' bodies */
async function writeAll(writes) {
  const server = { url: active.url, token: cluster.token };
  const bodies = [];
  for (let at = 0; at < writes.length; at += 50)
    bodies.push(...(await Promise.all(writes.slice(at, at + 50).map((write) => must(server, 'POST', ...write)))));
  return bodies;
}

function assertRejected({ status, body }, expectedStatus, message) {
  assert.equal(status, expectedStatus, JSON.stringify(body)?.slice(0, 300));
  assert.match(body.errors[0], message);
}

const issuer = generateKeyPairSync('rsa', { modulusLength: 2048 });
let accessor;

function logIn(claims) {
  const encode = (part) => Buffer.from(JSON.stringify(part)).toString('base64url');
  const iat = Math.floor(Date.now() / 1000);
  const signed = `${encode({ alg: 'RS256' })}.${encode({ aud: 'coffer', iat, exp: iat + 600, ...claims })}`;
  const jwt = `${signed}.${sign('sha256', Buffer.from(signed), issuer.privateKey).toString('base64url')}`;
  return send('POST', 'auth/jwt/login', { role: 'staff', jwt }, '');
}

const tokenOf = async (sub, groups = []) => (await logIn({ sub, groups })).body.auth.client_token;
const readStatus = async (token) => (await send('GET', 'kv/data/shared', undefined, token)).status;

before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  active = await cluster.active();
  [standby] = await cluster.standbys();
  await ask('POST', 'sys/mounts/kv', { type: 'kv-v2' });
  await ask('POST', 'kv/data/shared', { data: { a: 'b' } });
  await ask('PUT', 'sys/policies/acl/reader', { policy: 'path "kv/data/shared" { capabilities = ["read"] }' });
  await ask('POST', 'sys/auth/jwt', { type: 'jwt' });
  accessor = (await ask('GET', 'sys/auth/jwt')).data.accessor;
  const publicKey = issuer.publicKey.export({ type: 'spki', format: 'pem' });
  await ask('POST', 'auth/jwt/config', { jwt_validation_pubkeys: [publicKey] });
  const role = { role_type: 'jwt', bound_audiences: 'coffer', user_claim: 'sub', groups_claim: 'groups' };
  await ask('POST', 'auth/jwt/role/staff', role);
});

after(() => cluster?.stop());

describe('groups', () => {
  // Either way, the members' records together exceed max_entry_size.
  const size = isLong ? 10_000 : 4000;

  it(`of ${size} members are created, changed, emptied and deleted, each in one step`, async () => {
    const ids = range(size, () => randomUUID());
    const entityOf = (id, at) => ({
      id,
      name: `person-${at}`,
      metadata: { email: `person-${at}@example.com`, department: 'Corporate and Investment Banking' },
      aliases: [{ mount_accessor: accessor, name: `person-${at}` }],
    });
    await writeAll(ids.map((id, at) => ['identity/entity/import', entityOf(id, at)]));
    const tokens = [await tokenOf('person-0'), await tokenOf(`person-${size - 1}`)];
    const path = 'identity/group/name/everyone';
    const expect = async (count, statuses) => {
      assert.deepEqual(await Promise.all(tokens.map(readStatus)), statuses);
      assert.equal((await send('GET', path)).body.data?.member_entity_ids.length, count);
    };

    await ask('POST', path, { policies: 'reader', member_entity_ids: ids });
    await expect(size, [200, 200]);
    const mistaken = await send('POST', path, { member_entity_ids: [...ids.slice(3000), randomUUID()] });
    assertRejected(mistaken, 400, /invalid entity ID/);
    await expect(size, [200, 200]);
    await ask('POST', path, { member_entity_ids: ids.slice(3000) });
    await expect(size - 3000, [403, 200]);
    await ask('POST', path, { member_entity_ids: [] });
    await expect(0, [403, 403]);
    await ask('POST', path, { member_entity_ids: ids });
    await expect(size, [200, 200]);
    await ask('DELETE', path);
    await expect(undefined, [403, 403]);
  });

  it('with 3,000 member groups are created and deleted', async () => {
    const metadata = { owner: 'x'.repeat(200) };
    const teams = await writeAll(range(3000, (at) => ['identity/group', { name: `team-${at}`, metadata }]));
    const { client_token: token, entity_id: id } = (await logIn({ sub: 'nested', groups: [] })).body.auth;
    await ask('POST', 'identity/group/name/team-2999', { member_entity_ids: [id] });
    const path = 'identity/group/name/teams';
    await ask('POST', path, { policies: 'reader', member_group_ids: teams.map(({ data }) => data.id) });
    assert.equal(await readStatus(token), 200);
    await ask('DELETE', path);
    assert.equal(await readStatus(token), 403);
  });

  it('follow a JWT that names 600 of them by their DNs', async () => {
    const names = range(
      600,
      (at) => `CN=Application Access Group ${at},OU=Security Groups,OU=Europe,DC=corp,DC=example,DC=com`,
    );
    const groups = await writeAll(names.map(() => ['identity/group', { type: 'external', policies: 'reader' }]));
    const aliasOf = (name, at) => ({ name, mount_accessor: accessor, canonical_id: groups[at].data.id });
    await writeAll(names.map((name, at) => ['identity/group-alias', aliasOf(name, at)]));
    const { status, body } = await logIn({ sub: 'ann', groups: names });
    assert.equal(status, 200, JSON.stringify(body));
    assert.equal((await ask('GET', `identity/entity/id/${body.auth.entity_id}`)).data.group_ids.length, 600);
    assert.equal(await readStatus(body.auth.client_token), 200);
    await tokenOf('ann', []);
    assert.equal(await readStatus(body.auth.client_token), 403);
    assertRejected(await logIn({ sub: 'ann', groups: range(5, () => names).flat() }), 413, /at most 262144 bytes/);
  });
});

describe('transit', () => {
  it('takes batches of 10,000 items of 400 bytes with all fields', async () => {
    await ask('POST', 'sys/mounts/transit', { type: 'transit' });
    await ask('POST', 'transit/keys/data', { derived: true });
    await ask('POST', 'transit/keys/signing', { type: 'ed25519' });
    const base64 = (length) => randomBytes(length).toString('base64');
    const texts = range(10_000, () => base64(400));
    const common = texts.map((_, at) => ({ context: base64(16), reference: `row-${at}`, key_version: 1 }));
    const batch = async (path, fieldsOf) => {
      const items = common.map((fields, at) => ({ ...fields, ...fieldsOf(at) }));
      const { batch_results: results } = (await ask('POST', `transit/${path}`, { batch_input: items })).data;
      assert.equal(results.filter(({ error, reference }, at) => !error && reference === `row-${at}`).length, 10_000);
      return results;
    };
    const bound = { associated_data: base64(32) };
    const encrypted = await batch('encrypt/data', (at) => ({ plaintext: texts[at], ...bound }));
    const decrypted = await batch('decrypt/data', (at) => ({ ciphertext: encrypted[at].ciphertext, ...bound }));
    assert.ok(decrypted.every(({ plaintext }, at) => plaintext === texts[at]));
    const unbound = await batch('encrypt/data', (at) => ({ plaintext: texts[at] }));
    await batch('rewrap/data', (at) => ({ ciphertext: unbound[at].ciphertext }));
    await batch('sign/signing', (at) => ({ input: texts[at] }));
    const hmacs = await batch('hmac/data', (at) => ({ input: texts[at] }));
    const verified = await batch('verify/data', (at) => ({ input: texts[at], hmac: hmacs[at].hmac }));
    assert.ok(verified.every(({ valid }) => valid));
  });
});

describe('a secret', () => {
  it('holds a list of 60,000 members', async () => {
    for (const members of [range(60_000, (at) => `user${at}`), range(60_000, (at) => ({ id: at }))]) {
      await ask('POST', 'kv/data/list', { data: { members } });
      await call(standby.url, 'PATCH', 'kv/data/list', {
        token: cluster.token,
        body: { data: { note: 'a' } },
        headers: { 'Content-Type': 'application/merge-patch+json' },
      });
      assert.deepEqual((await ask('GET', 'kv/data/list')).data.data, { members, note: 'a' });
    }
  });

  it('is rejected past a limit, which the error names', async () => {
    const write = (value) => send('POST', 'kv/data/large', { data: { value } });
    assertRejected(await write('x'.repeat(2 << 20)), 413, /at most 1048576 \(max_entry_size\)/);
    assertRejected(await write(range(500_001, () => 0)), 400, /more than 500000 members/);
    // Only announced: the node closes the connection while such a body is still being sent.
    const headers = { 'Content-Length': String((32 << 20) + 1), Connection: 'close' };
    const announced = await call(standby.url, 'POST', 'kv/data/large', { token: cluster.token, body: {}, headers });
    assertRejected(announced, 413, /at most 33554432 bytes.*max_request_size/);
    assert.equal((await send('GET', 'kv/data/large')).status, 404);
  });
});

describe('PKI', () => {
  before(() => ask('POST', 'sys/mounts/pki', { type: 'pki' }));

  it('issues by a role with 2,500 domains', async () => {
    await ask('POST', 'pki/root/generate/internal', { common_name: 'Root', key_type: 'ec', ttl: '24h' });
    const domains = range(2500, (at) => `service-${at}.example.com`);
    await ask('POST', 'pki/roles/many', { allowed_domains: domains, allow_subdomains: true, key_type: 'ec' });
    const issue = (name) => send('POST', 'pki/issue/many', { common_name: name, ttl: '1h' });
    assert.equal((await issue('www.service-2499.example.com')).status, 200);
    assert.equal((await issue('www.service-2500.example.com')).status, 400);
    const tooMany = { allowed_domains: range(10_001, (at) => `${at}.example.com`) };
    assertRejected(await send('POST', 'pki/roles/many', tooMany), 400, /allowed_domains.*more than 10000 items/);
  });

  it('imports 144 CAs', async () => {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '/dev/null'];
    const ca = (at) => execFileSync('openssl', ['req', '-x509', ...key, '-subj', `/CN=CA ${at}`], { stdio: 'pipe' });
    const { data } = await ask('POST', 'pki/issuers/import/cert', { pem_bundle: range(144, ca).join('') });
    assert.equal(data.imported_issuers.length, 144);
  });
});

describe('policies and tokens', () => {
  it('a policy has 6,000 rules', async () => {
    const rule = (at) =>
      `path "kv/data/applications/application-${at}/*" {\n  capabilities = ["create", "read", "update", "delete", "list"]\n}\n`;
    await ask('PUT', 'sys/policies/acl/many', { policy: range(6000, rule).join('') });
    const token = (await ask('POST', 'auth/token/create', { policies: ['many'] })).auth.client_token;
    const write = (at) => send('POST', `kv/data/applications/application-${at}/a`, { data: { a: 'b' } }, token);
    assert.deepEqual([(await write(5999)).status, (await write(6000)).status], [200, 403]);
  });

  it('a batch token that could not be used is not created', async () => {
    const create = (count) =>
      send('POST', 'auth/token/create', {
        type: 'batch',
        policies: ['reader', ...range(count, (at) => `application-policy-${at}`)],
      });
    assert.equal(await readStatus((await create(800)).body.auth.client_token), 200);
    assertRejected(await create(1500), 400, /batch token.*at most 32768/);
  });

  it('a token has no large body parsed where it may not write', async () => {
    const token = (await ask('POST', 'auth/token/create', { policies: ['reader'] })).auth.client_token;
    const post = async (path, body) => {
      const response = await fetch(`${standby.url}/v1/${path}`, {
        method: 'POST',
        headers: { 'X-Vault-Token': token },
        body,
      });
      return { status: response.status, body: await response.json() };
    };
    // Only a parser would find the mistake at the end.
    for (const body of [`{"a":"${'x'.repeat(2_000_000)}"!`, `{"a":[${'0,'.repeat(20_000)}!`]) {
      for (const path of ['kv/data/other', 'kv/data/shared', 'nowhere/a'])
        assertRejected(await post(path, body), 403, /permission denied/);
      assertRejected(await post('cubbyhole/a', body), 400, /invalid JSON/);
    }
  });
});
