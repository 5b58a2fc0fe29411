/**
 * The questions that the web interface asks are those that this server takes and answers: the generated types are made from its OpenAPI
 * document again, and real responses are checked against it.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { generatedFiles, operationOf, requestsOfUi, startServer } from '../../apps/ui/requests.mjs';
import { ask } from '../../apps/ui/src/api/ask.ts';
import { must } from '../harness/call.mjs';
import { responseValidator } from '../openapi/validate.mjs';
import { AREAS } from './areas.mjs';

const RULES = 'path "kv/data/shop/*" {\n  capabilities = ["read"]\n}\n';
const IN_KV = { kv: 'kv/', path: 'shop/a' };
const SHOP_KEY = { transit: 'transit', name: 'shop' };
const ANN = { path: 'auth/userpass/login/ann' };

/** What has to be there before somebody asks. */
const BEFORE = {
  'auth/userpass/users/ann': { password: 'wonderland', token_policies: 'shop' },
  'auth/passkey/config': { origins: 'https://coffer.example' },
  'pki/root/generate/internal': { common_name: 'Example CA', key_type: 'ec' },
  'pki/roles/web': { allowed_domains: 'example.com', allow_subdomains: true, key_type: 'ec' },
  'sys/storage/raft/snapshot-auto/config/daily': { interval: '24h', storage_type: 'local', path_prefix: '/tmp' },
  'kv1/shop/a': { key: 'value' },
  'transit/keys/shop': { type: 'rsa-2048' },
  'totp/keys/shop': { generate: true, issuer: 'shop', account_name: 'ann' },
  'ssh/roles/user': { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' },
};

/**
 * The fields by which each question gets an answer with something in it, in this order.
 *
 * @param {Record<string, any>} told what was answered before
 */
const asked = (told) => ({
  'POST sys/policies/acl/{name}': () => ({ name: 'shop', policy: RULES, cas: -1 }),
  'GET sys/policies/acl/{name}': () => ({ name: 'shop' }),
  'LIST sys/policies/acl': () => ({}),
  'POST sys/policies/trial/acl/{name}': () => ({ name: 'shop', policy: RULES.replace('kv', 'v1/kv') }),
  'DELETE sys/policies/acl/{name}': () => ({ name: 'gone' }),
  'POST sys/capabilities-self': () => ({ paths: ['kv/data/shop/a'] }),
  'GET sys/internal/ui/mounts': () => ({}),
  'GET sys/internal/ui/resultant-acl': () => ({}),
  'GET sys/internal/specs/openapi': () => ({}),
  'GET sys/plugins/catalog': () => ({}),
  'POST sys/mounts/{path}': () => ({ path: 'new', type: 'kv', options: { version: '2' }, config: {} }),
  'DELETE sys/mounts/{path}': () => ({ path: 'new/' }),
  'POST sys/auth/{path}': () => ({ path: 'new', type: 'userpass', config: {} }),
  'DELETE sys/auth/{path}': () => ({ path: 'new/' }),
  'GET sys/seal-status': () => ({}),
  'POST sys/unseal': () => ({ key: Buffer.alloc(32).toString('base64') }),
  'GET sys/storage/raft/autopilot/state': () => ({}),
  'LIST sys/storage/raft/snapshot-auto/config': () => ({}),
  'GET sys/storage/raft/snapshot-auto/config/{name}': () => ({ name: 'daily' }),
  'GET sys/storage/raft/snapshot-auto/status/{name}': () => ({ name: 'daily' }),
  'GET sys/storage/raft/restore-hold': () => ({}),
  'DELETE sys/storage/raft/restore-leftovers/{id}': () => ({ id: 'all' }),
  'DELETE sys/storage/raft/snapshot-auto/config/{name}': () => ({ name: 'daily' }),
  'POST {kv}/data/{path}': () => ({ ...IN_KV, data: { key: 'value' }, options: { cas: 0 } }),
  'PATCH {kv}/data/{path}': () => ({ ...IN_KV, data: { key: 'other' }, options: { cas: 1 } }),
  'GET {kv}/config': () => ({ kv: 'kv' }),
  'GET {kv}/data/{path}': () => ({ ...IN_KV, version: 1 }),
  'GET {kv}/metadata/{path}': () => IN_KV,
  'GET {kv}/subkeys/{path}': () => ({ ...IN_KV, depth: 1 }),
  'LIST {kv}/metadata/{path}': () => ({ ...IN_KV, path: 'shop/' }),
  'SCAN {kv}/detailed-metadata/{path}': () => ({ ...IN_KV, path: '', limit: 10 }),
  'POST {kv}/undelete/{path}': () => ({ ...IN_KV, versions: [2] }),
  'POST {kv}/destroy/{path}': () => ({ ...IN_KV, path: 'gone', versions: [1] }),
  'DELETE {kv}/metadata/{path}': () => ({ ...IN_KV, path: 'gone' }),
  'GET {kv1}/{path}': () => ({ kv1: 'kv1', path: 'shop/a' }),
  'LIST {kv1}/{path}': () => ({ kv1: 'kv1', path: 'shop/' }),
  'SCAN {kv1}/{path}': () => ({ kv1: 'kv1', path: '', limit: 10 }),
  'POST {kv1}/{path}': () => ({ kv1: 'kv1', path: 'gone', key: 'value' }),
  'DELETE {kv1}/{path}': () => ({ kv1: 'kv1', path: 'gone' }),
  'GET sys/secrets/search': () => ({ text: 'shop', limit: 10 }),
  'LIST {pki}/certs/expiring': () => ({ pki: 'pki', within: 0, limit: 10 }),
  'LIST {pki}/issuers': () => ({ pki: 'pki' }),
  'GET {pki}/issuer/{issuer_ref}/json': () => ({ pki: 'pki', issuer_ref: 'default' }),
  'POST {pki}/issue/{role}': () => ({ pki: 'pki', role: 'web', common_name: 'www.example.com', ttl: '1h' }),
  'LIST {pki}/certs': () => ({ pki: 'pki', limit: 10 }),
  'GET {pki}/cert/{serial}': () => ({ pki: 'pki', serial: told['LIST {pki}/certs'].data.keys[0] }),
  'POST {pki}/revoke': () => ({ pki: 'pki', serial_number: told['POST {pki}/issue/{role}'].data.serial_number }),
  'LIST {pki}/certs/revoked': () => ({ pki: 'pki', limit: 10 }),
  'GET {pki}/issuer/{issuer_ref}/crl': () => ({ pki: 'pki', issuer_ref: 'default' }),
  'POST auth/{userpass}/login/{username}': () => ({ userpass: 'userpass', username: 'ann', password: 'wonderland' }),
  'POST auth/{passkey}/login/options': () => ({ passkey: 'passkey' }),
  'GET {transit}/keys/{name}': () => SHOP_KEY,
  'POST {transit}/encrypt/{name}': () => ({ ...SHOP_KEY, plaintext: 'AAAA' }),
  'POST {transit}/decrypt/{name}': () => ({
    ...SHOP_KEY,
    ciphertext: told['POST {transit}/encrypt/{name}'].data.ciphertext,
  }),
  'POST {transit}/sign/{name}': () => ({ ...SHOP_KEY, input: 'AAAA' }),
  'POST {transit}/hmac/{name}': () => ({ ...SHOP_KEY, input: 'AAAA' }),
  'POST {transit}/verify/{name}': () => ({
    ...SHOP_KEY,
    input: 'AAAA',
    hmac: told['POST {transit}/hmac/{name}'].data.hmac,
  }),
  'POST {transit}/keys/{name}/rotate': () => SHOP_KEY,
  'POST {transit}/keys/{name}/config': () => ({ ...SHOP_KEY, min_decryption_version: 1 }),
  'GET {totp}/keys/{name}': () => ({ totp: 'totp', name: 'shop' }),
  'GET {totp}/code/{name}': () => ({ totp: 'totp', name: 'shop' }),
  'POST {totp}/code/{name}': () => ({ totp: 'totp', name: 'shop', code: '000000' }),
  'DELETE {totp}/keys/{name}': () => ({ totp: 'totp', name: 'shop' }),
  'POST {ssh}/config/ca': () => ({ ssh: 'ssh', key_type: 'ed25519' }),
  'POST {ssh}/sign/{role}': () => ({
    ssh: 'ssh',
    role: 'user',
    public_key: told['POST {ssh}/config/ca'].data.public_key,
    valid_principals: ['ann'],
  }),
  'GET sys/leases': () => ({ type: 'irrevocable', limit: 'none' }),
  'GET identity/entity/id/{id}': () => ({ id: told['POST auth/{userpass}/login/{username}'].auth.entity_id }),
  'GET identity/group/id/{id}': () => ({ id: told['GET identity/entity/id/{id}'].data.group_ids[0] }),
  'LIST auth/token/accessors': () => ({}),
  'POST auth/token/lookup-accessor': () => ({ accessor: accessorOf(told) }),
  'POST sys/internal/explain': () => ({ ...IN_KV, path: 'kv/data/shop/a', accessor: accessorOf(told) }),
  'POST sys/internal/audit/search': () => ({ limit: 10 }),
  'POST sys/internal/audit/policy-replay/{name}': () => ({ name: 'shop', policy: RULES }),
  'POST sys/internal/audit/policy-usage/{name}': () => ({ name: 'shop' }),
  'POST sys/internal/audit/secret-readers': () => ({ path: 'kv/shop/a' }),
  'POST sys/internal/audit/unread-secrets': () => ({ path: 'kv/' }),
  'POST sys/internal/audit/unused-roles': () => ({}),
  'GET sys/policies/history/acl/{name}': () => ({ name: 'shop' }),
  'POST sys/policies/rollback/acl/{name}': () => ({ name: 'shop', revision: 1 }),
  'POST sys/secrets/move': () => ({ from: 'kv/shop/a', to: 'kv/shop/b', dry_run: true }),
  'GET sys/import-job': () => ({}),
  'DELETE sys/import-job': () => ({}),
  'GET sys/import-check': () => ({}),
  'GET sys/import-hold': () => ({}),
  'POST sys/import-cut-over': () => ({}),
  'POST sys/import-left-behind/{source}': () => ({ source: 'vault', items: [] }),
  'LIST sys/leases/lookup/{prefix}': () => ({ prefix: ANN.path }),
  'POST sys/leases/lookup': () => ({ lease_id: leaseOf(told) }),
  'POST auth/token/revoke-accessor': () => ({ accessor: accessorOf(told) }),
  'POST sys/leases/revoke': () => ({ lease_id: leaseOf(told), sync: true }),
  ...Object.assign({}, ...AREAS.map(({ requests }) => requests(told))),
  'GET auth/token/lookup-self': () => ({}),
  'POST auth/token/revoke-self': () => ({}),
});
const accessorOf = (told) => told['POST auth/{userpass}/login/{username}'].auth.accessor;
const leaseOf = (told) => `${ANN.path}/${told['LIST sys/leases/lookup/{prefix}'].data.keys[0]}`;

/**
 * These need a person, an issuer, a database, another server or a new node: `logins`, `engines`, `import` and `new-cluster` here see the
 * page use their answers.
 */
const ELSEWHERE = [
  'DELETE sys/storage/raft/restore-hold',
  'LIST sys/storage/raft/restore-leftovers',
  'POST sys/storage/raft/snapshot-dry-run',
  'GET {database}/config/{name}',
  'GET {database}/creds/{name}',
  'GET {database}/roles/{name}',
  'GET {database}/static-creds/{name}',
  'GET {database}/static-roles/{name}',
  'GET {ssh}/public_key',
  'POST identity/mfa/method/totp/self-enroll',
  'POST sys/import-job/keys',
  'POST sys/import-job/run',
  'POST sys/import-job/server',
  'POST sys/import-job/snapshot',
  'POST sys/import-job/verify',
  'POST sys/import-job/verify-audit-log',
  'POST sys/init',
  'POST sys/leases/renew',
  'POST {database}/rotate-role/{name}',
  'POST {database}/rotate-root/{name}',
  'GET auth/{oidc}/oidc/callback',
  'POST auth/{cert}/login',
  'POST auth/{github}/login',
  'POST auth/{oidc}/oidc/auth_url',
  'POST auth/{okta}/login/{username}',
  'POST auth/{passkey}/login',
  'POST sys/mfa/validate',
  ...AREAS.flatMap(({ testedElsewhere }) => testedElsewhere),
];

describe('what the interface knows of the API', () => {
  let cluster;
  let document;

  before(async () => {
    cluster = await startServer();
    document = await cluster.must('GET', 'sys/internal/specs/openapi');
    const [{ url }] = cluster.nodes;
    const write = async (path, body) => {
      const answer = await cluster.request(cluster.nodes[0], 'POST', path, { body });
      assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
      return answer.body;
    };
    await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    for (const [path, body] of Object.entries(BEFORE)) await write(path, body);
    const { auth } = await write(ANN.path, { password: 'wonderland' });
    await write('identity/group', { name: 'team', member_entity_ids: [auth.entity_id] });
    for (const { prepare } of AREAS) await prepare(write);
    // The client runs as in a page, with a token in the place of a session.
    const { fetch } = globalThis;
    const kept = { getItem: () => null, setItem: () => undefined };
    const send = (path, { headers, ...init }) =>
      fetch(url + path.replace('/ui/', '/'), { ...init, headers: { ...headers, 'x-vault-token': cluster.token } });
    Object.assign(globalThis, { location: { origin: url }, localStorage: kept, sessionStorage: kept, fetch: send });
  });
  after(() => cluster?.stop());

  it('is what the server says it takes', async () => {
    for (const [file, text] of await generatedFiles(document))
      assert.equal(readFileSync(file, 'utf8'), text, 'run `npm run requests -w @coffer/ui`');
  });

  it('is what the server answers', async () => {
    // As in the UI, these bypass `ask`, which takes a wrapped response for a held request.
    const wrap = (request, body) =>
      must({ url: cluster.nodes[0].url, token: cluster.token }, ...request.split(' '), body, {
        headers: { 'X-Vault-Wrap-TTL': '1h' },
      });
    const told = {};
    for (const [question, fields] of Object.entries(asked(told))) {
      told[question] = await (/wrapping\/(re)?wrap$/.test(question) ? wrap : ask)(question, fields()).catch((error) =>
        assert.fail(`${question}: ${error.message}`),
      );
    }
    assert.deepEqual(
      [...new Set([...Object.keys(told), ...ELSEWHERE])].sort(),
      requestsOfUi(document),
      'each request is tested',
    );
    const validate = responseValidator(document);
    const violations = Object.entries(told).flatMap(([question, body]) =>
      validate(operationOf(document, question), body).map((violation) => `${question}: ${violation}`),
    );
    assert.deepEqual(violations, []);
  });
});
