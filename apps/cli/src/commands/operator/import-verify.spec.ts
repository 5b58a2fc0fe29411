/* The checks of parameters in the evaluation of an audit log, against a real server. */
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { jest } from '@jest/globals';
import { ApiClient } from '@coffer/api-client';
import type { AuditEvaluation } from '@coffer/import';
import { coffer, fileWith, realServer } from '../../cli.fixture.ts';

const server = await realServer();
await server.write('sys/auth/approle', { type: 'approle' });
await server.write('sys/auth/github-actions', { type: 'jwt' });
await server.write('auth/github-actions/config', {
  bound_issuer: 'https://token.actions.githubusercontent.com',
  jwt_validation_pubkeys: generateKeyPairSync('ed25519').publicKey.export({ format: 'pem', type: 'spki' }),
});

const hash = (text: string): string => `hmac-sha256:${createHmac('sha256', 'salt').update(text).digest('hex')}`;
const [A, B] = [hash('a'), hash('b')];

/** The types of the mounts. Only the first three exist in Coffer. */
const MOUNTS = Object.entries({
  'auth/approle/': 'approle',
  'auth/github-actions/': 'jwt',
  'auth/token/': 'token',
  'auth/ci/': 'jwt',
  'auth/people/': 'userpass',
  'db/': 'database',
  'kv/': 'kv',
  'pki/': 'pki',
  'consul/': 'consul',
  'ssh/': 'ssh',
  'own/': 'own-plugin',
  'sys/': 'system',
});

/** Vault's entry for the response to a request such as `update auth/token/create?ttl=1m`. */
function entry(line: string, data?: object, more: object = {}, namespace = ''): object {
  const [operation, uri = ''] = line.split(' ');
  const [path = ''] = uri.split('?');
  const [prefix, type] = MOUNTS.find(([mount]) => path.startsWith(mount)) ?? [];
  const mount = { mount_point: namespace + (prefix ?? ''), mount_type: type, namespace: { path: namespace } };
  const request = { operation, path, data, ...mount, request_uri: `/v1/${uri}`, client_token: A };
  const auth = { policies: ['root'], token_policies: ['root'], display_name: 'setup' };
  return { type: 'response', auth, request: { ...request, remote_address: '10.0.0.7' }, ...more };
}

const logOf = (entries: readonly object[]): string =>
  fileWith('audit.log', entries.map((one) => JSON.stringify(one)).join('\n'));

async function evaluate(...entries: readonly object[]) {
  const { code, out, err } = await coffer(`operator import verify -format=json -audit-log=${logOf(entries)}`);
  expect(err).not.toContain('Error');
  const [{ parameters }] = (JSON.parse(out) as { audit_logs: [AuditEvaluation] }).audit_logs;
  return { code, ...parameters, reasons: parameters.findings.map(({ kind, reason }) => `${kind}: ${reason}`) };
}

const MYSQL = { plugin_name: 'mysql-database-plugin', username: A, password: B };
const DSN = '{{username}}:{{password}}@tcp(db:3306)/';

it.each([
  ['update auth/approle/role/a', { token_max_tll: A }, /^rejected: .*did you mean token_max_ttl\? \(unless its value/],
  ['update auth/token/roles/a', { ttl: A }, /^rejected: .*ttl/],
  ['create auth/people/users/a', { password: A, token_policy: B }, /^rejected: .*did you mean token_policies/],
  ['update auth/token/create?ttl=1m', undefined, /^rejected: ttl must be sent in the top level of the body/],
  ['delete kv/data/a?dry_run=true', { dry_run: A }, /^rejected: dry_run is not supported.*: remove it$/],
  ['update sys/mounts/a', { type: A, options: { max_versions: B } }, /^rejected: options: max_versions/],
  ['update sys/mounts/a/tune', { options: { max_versions: B } }, /^rejected: options: max_versions/],
  ['update db/config/a', { ...MYSQL, rotation_policy: A }, /^rejected: "rotation_policy" is not supported/],
  ['update auth/github-actions/role/a', { role_type: A, bound_audiences: B }, /^rejected: .*anyone with an account/],
  ['update pki/config/urls', { ocsp_servers: 'ca:8200/ocsp' }, /^rejected: .*the scheme is missing/],
  ['update db/config/a', { ...MYSQL, connection_url: DSN, verify_connection: false }, /^rejected: .*no TLS mode/],
  ['update db/config/a', { ...MYSQL, connection_url: DSN }, /^unknown: .*needs verified TLS.* list db in/],
  ['update db/config/a', { plugin_name: A, connection_url: B }, /^unknown: .*TLS.*hides plugin_name, connection_url/],
  ['update db/static-roles/a', { db_name: A, username: B }, /^unknown: .*own user.*hides db_name and username/],
  ['update pki/config/urls', { ocsp_servers: A }, /^unknown: .*scheme.*hides ocsp_servers/],
  ['update auth/ci/role/a', { bound_audiences: A }, /^unknown: if the mount trusts GitHub.*has neither/],
  ['update auth/github-actions/role/a', { bound_claims: { sub: A } }, /^unknown: .*hides bound_claims/],
  ['update auth/ci/role/a', { bound_subject: 'a', bound_issuer: A }, /^unknown: .*limit of auth\/ci\/config/],
  ['update auth/approle/role/a', { token_ttl: A, enabled: B }, /^unknown: enabled .*values that the log may hide/],
  ['delete auth/approle/role/a', undefined, /^unknown: Coffer ends the role's tokens/],
  ['update consul/config/access', { address: 'consul:8500', token: A }, /^rejected: .*plaintext: set scheme/],
  ['update consul/config/access', { address: A, token: B }, /^unknown: .*scheme.*hides address/],
  ['update ssh/roles/a', { key_type: 'ca', cidr_list: '10.0.0.0/8' }, /^rejected: cidr_list .*source-address/],
  ['update ssh/roles/a', { key_type: A, allow_user_certificates: A, cidr_list: B }, /^unknown: .*hides cidr_list/],
  ['update ssh/roles/a', { key_type: A, cidr_list: B, ttl: A }, /^unknown: .*otp.*hides ttl$/],
  ['update own/config', { a: A }, /^unknown: .*does not have this path/],
  ['update auth/approle/login', { role_id: A, ttl: B }, /^unknown: ttl .*limit of the login's role/],
])('judges %s (case %#)', async (line, data, expected) => {
  expect((await evaluate(entry(line, data))).reasons).toEqual([expect.stringMatching(expected)]);
});

it('finds no fault in valid requests, in copies, and in what Vault has not served', async () => {
  const {
    reasons,
    requests,
    hashed_values: hashed,
  } = await evaluate(
    entry('update auth/approle/role/a', { token_ttl: A, secret_id_num_uses: B, bind_secret_id: A, note: A }),
    entry('update auth/token/roles/a', { token_ttl: A, ttl: A }),
    entry('update db/config/a', { ...MYSQL, connection_url: `${DSN}?tls=false`, verify_connection: false }),
    entry('create kv/data/a', { data: { max_ttl: A }, options: { cas: B } }),
    entry('read kv/data/a?version=1', { version: A }),
    entry('update auth/approle/role/a', { token_max_tll: A }, { error: 'invalid request' }),
    entry('update auth/approle/role/a', { token_max_tll: A }, { response: { data: { error: A } } }),
  );
  expect([reasons, requests]).toEqual([[], { no_fault: 1, hashed: 4, rejected: 0, unknown: 0 }]);
  expect(hashed[0]?.fields.toSorted()).toEqual(['bind_secret_id', 'secret_id_num_uses', 'token_ttl']);
});

it.each(['table', 'json'])('says in the format %s what it has not checked, although it passes', async (format) => {
  const log = logOf([entry('update auth/approle/role/a', { bind_secret_id: true })]);
  const { code, out } = await coffer(`operator import verify -format=${format} -audit-log=${log}`);
  expect([code, out]).toEqual([0, expect.stringContaining("Not all of the engines' own checks of values were run")]);
});

it('knows the hashes of empty values from the creation of a token, or from a query', async () => {
  const role = entry('update auth/approle/role/a', { token_ttl: hash('1h'), max_uses: A, allowed_teams: B });
  const creation = (auth: object): object =>
    entry('update auth/token/create', { num_uses: A, entity_alias: B }, { response: { auth } });
  expect((await evaluate(creation({}), role)).reasons).toEqual([]);
  expect((await evaluate(entry('read sys/mounts?a=0&b=', { a: A, b: B }), role)).reasons).toEqual([]);
  expect((await evaluate(creation({ num_uses: 3 }), role)).reasons).toHaveLength(2);
});

it('checks the built-in mounts of a namespace that exists only in the log', async () => {
  const { findings } = await evaluate(entry('update auth/token/roles/a', { max_ttl: A }, {}, 'team/'));
  expect(findings).toMatchObject([{ kind: 'rejected', path: 'team/auth/token/roles/a' }]);
});

it('counts each distinct request with its clients, and exits with 3 for a stop and 4 for an unknown', async () => {
  const roles = Array.from({ length: 103 }, (_, index) => `auth/approle/role/${String(index)}`);
  const writes = [...roles, ...roles.slice(0, 1)].map((path) => entry(`update ${path}`, { secretid_ttl: hash(path) }));
  const { code, findings } = await evaluate(...writes);
  expect([code, findings.length]).toEqual([3, 101]);
  expect(findings.slice(0, 2)).toMatchObject([
    { path: 'auth/approle/role/:role_name', count: 3 },
    { path: 'auth/approle/role/0', count: 2, clients: ['setup from 10.0.0.7'] },
  ]);
  expect((await evaluate(entry('delete auth/approle/role/a'))).code).toBe(4);
  expect((await evaluate(entry('update auth/approle/role/a', { token_ttl: A }))).code).toBe(0);
});

it('names the rules for the file of an audit device, except for the device that wrote the log', async () => {
  const response = entry('update sys/audit/file', { type: A, options: { file_path: B } });
  const { reasons } = await evaluate({ ...response, type: 'request' }, response);
  expect(reasons).toEqual([expect.stringMatching(/^unknown: .*absolute path/)]);
  expect((await evaluate(response)).reasons).toEqual([]);
});

it('sends no hash and no secret, prints no control character, and changes nothing', async () => {
  const send = jest.spyOn(ApiClient.prototype, 'send');
  const log = logOf([
    entry('create auth/people/users/a\u001b[2J', { password: 'canary', pasword: 'canary', token_policy: A }),
    entry('create kv/data/a', { data: { key: 'canary' } }),
    entry('update auth/approle/role/new', { token_ttl: '1h', token_num_uses: 1.5 }),
  ]);
  const { code, out } = await coffer(`operator import verify -audit-log=${log}`);
  expect(JSON.stringify(send.mock.calls) + out).not.toMatch(/canary|hmac-sha256/);
  expect([code, out.includes('\u001b')]).toEqual([3, false]);
  expect(out).toMatch(/rejected by Coffer:[^]*auth\/approle\/role\/new +1 +setup from 10\.0\.0\.7 +.*token_num_uses/);
  expect(await server.read('auth/approle/role/new')).toBe(404);
});

it('judges by stored objects only for a caller that may read them', async () => {
  await server.write('sys/mounts/db', { type: 'database' });
  const connection_url = '{{username}}:{{password}}@tcp(inner.invalid:3306)/?tls=false';
  await server.write('db/config/shop', { ...MYSQL, username: 'owner', connection_url, verify_connection: false });
  const log = logOf([entry('update db/static-roles/a', { db_name: 'shop', username: 'owner' })]);
  const sudo = 'path "sys/import-evaluate" { capabilities = ["update", "sudo"] }';
  const codeWith = async (policy: string) =>
    (await coffer(`operator import verify -audit-log=${log}`, await server.callerWith(policy))).code;
  expect([await codeWith(sudo), await codeWith(`${sudo}\npath "db/*" { capabilities = ["read"] }`)]).toEqual([4, 3]);
});

it('needs sudo', async () => {
  const env = await server.callerWith('path "sys/import-evaluate" { capabilities = ["update"] }');
  const log = logOf([entry('update auth/approle/role/a', { token_max_tll: A })]);
  const { code, err } = await coffer(`operator import verify -audit-log=${log}`, env);
  expect([code, err]).toEqual([2, expect.stringContaining('permission denied')]);
});
