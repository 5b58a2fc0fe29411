/** Entities of child namespaces and step-up MFA methods, from generated storage and a mock of Vault Enterprise's API. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import bcrypt from 'bcrypt';
import { OldServer, message } from '../../libs/clients/import/dist/source/old-server.fixture.js';
import { call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

const [ANN, BOB, EVE, MERGED, ALIAS, STAFF, DEVS, LDAP, LOGIN] = Array.from({ length: 9 }, () => randomUUID());
const TOTP = message({ 1: 'Old', 2: 30, 4: 6, 5: 1, 6: 20, 8: 5 });

const bucket = (...items) => message({ 2: items.map((item) => message({ 2: message({ 2: message(item) }) })) });
const mount = (path, type, accessor = type) => ({ path, type, uuid: type, accessor, config: {}, description: '' });
const guarded = (name) => `path "kv/*" {\ncapabilities = ["read"]\nmfa_methods = ["${name}"] # mfa_methods = ["no"]\n}`;
const enrollment = (id, name) => message({ 1: id, 2: message({ 1: name, 2: TOTP }) });

const bob = {
  1: message({ 1: `${ALIAS}.red123`, 4: 'auth_userpass_red', 7: 'bob' }),
  2: `${BOB}.red123`,
  3: 'bob',
  7: `${MERGED}.red123`,
  8: 'own',
  10: enrollment(LOGIN, 'login'),
};
const storage = {
  'core/mounts': { entries: [mount('sys/', 'system'), mount('identity/', 'identity')] },
  'core/auth': { entries: [mount('users/', 'userpass', 'auth_userpass_root')] },
  'core/namespaces/red': { id: 'red123', uuid: 'red', path: 'red/' },
  'sys/policy/guard': { Raw: guarded('phone') },
  [`sys/login-mfa/method/${LOGIN}`]: message({ 1: 'totp', 2: 'login', 6: TOTP }),
  [`sys/mfa/totpkeys/${LOGIN}/${BOB}.red123`]: { key: 'A'.repeat(32) },
  'logical/identity/packer/buckets/1': bucket(
    { 2: ANN, 3: 'ann', 8: 'guard', 10: enrollment('step-up', 'phone'), 12: 'root' },
    { 2: EVE, 3: 'eve', 11: true, 12: 'red123' },
  ),
  'namespaces/red/core/mounts': { entries: [mount('identity/', 'ns_identity')] },
  'namespaces/red/core/auth': { entries: [mount('users/', 'userpass', 'auth_userpass_red')] },
  'namespaces/red/auth/userpass/user/bob': { PasswordHash: Buffer.from(bcrypt.hashSync('p', 10)).toString('base64') },
  'namespaces/red/sys/policy/own': { Raw: 'path "sys/mounts" { capabilities = ["read"] }' },
  'namespaces/red/logical/ns_identity/packer/buckets/1': bucket(bob),
  'namespaces/red/logical/ns_identity/packer/group/buckets/1': bucket(
    { 1: `${STAFF}.red123`, 2: 'staff', 3: 'staff', 5: [ANN, bob[2], EVE], 12: 'internal' },
    { 1: `${LDAP}.red123`, 2: 'ldap', 5: bob[2], 12: 'external' },
  ),
  'namespaces/red/core/namespaces/dev': { id: 'dev123', uuid: 'dev', path: 'red/dev/' },
  'namespaces/dev/core/mounts': { entries: [mount('identity/', 'ns_identity')] },
  'namespaces/dev/logical/ns_identity/packer/group/buckets/1': bucket({
    1: `${DEVS}.dev123`,
    2: 'devs',
    5: [bob[2], `${randomUUID()}.blue12`],
    12: 'internal',
  }),
};
const push = { mount_accessor: 'auth_userpass_root', username_format: '' };
const methods = {
  phone: { type: 'totp', issuer: 'Old', algorithm: 'SHA256', digits: 8, period: 30 },
  duo: {
    type: 'duo',
    ...push,
    api_hostname: 'duo.invalid',
    integration_key: 'i',
    secret_key: 'canary',
    pushinfo: 'a=b',
  },
  ping: { type: 'pingid', ...push, org_alias: 'o' },
};

function sourceData({ pathname, searchParams }) {
  if (pathname === '/v1/sys/mfa/method') return { keys: Object.keys(methods) };
  const [, type, name] = /^\/v1\/sys\/mfa\/method\/(\w+)\/(\w+)$/.exec(pathname) ?? [];
  if (type) return methods[name]?.type === type ? { ...methods[name], name, id: 'step-up' } : undefined;
  if (!pathname.startsWith('/v1/sys/raw')) return undefined;
  const key = pathname.slice('/v1/sys/raw/'.length);
  const folder = key && `${key}/`;
  if (searchParams.has('list'))
    return { keys: Object.keys(storage).flatMap((each) => (each.startsWith(folder) ? each.slice(folder.length) : [])) };
  const value = storage[key];
  return (
    value && { value: Buffer.from(value instanceof Uint8Array ? value : JSON.stringify(value)).toString('base64') }
  );
}

describe('operator import of identity and step-up MFA', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-import-'));
  const mock = createServer(({ url }, response) => {
    const data = sourceData(new URL(url, 'http://source'));
    response.writeHead(data ? 200 : 404).end(JSON.stringify(data ? { data } : { errors: [] }));
  });
  /** `twin` gets the same import, and then is the source of comparisons. */
  let target, twin, address, report;

  const run = (server, ...args) =>
    new Promise((resolve) => {
      const tokens = { VAULT_TOKEN: 'root', VAULT_SOURCE_TOKEN: 'root' };
      const env = { ...cleanEnvironment(), HOME: folder, VAULT_ADDR: server.url, ...tokens };
      execFile(coffer, ['operator', 'import', ...args], { env, cwd: folder }, (error, stdout, stderr) =>
        resolve({ status: error?.code ?? 0, output: stdout + stderr }),
      );
    });
  const exits = async (expected, ...args) => {
    const { status, output } = await run(target, ...args);
    assert.equal(status, expected, output);
    return output;
  };
  const send = (method, path, body) => call(target.url, method, path, { body, token: 'root' });
  const read = async (path) => (await send('GET', path)).body?.data;
  const compares = (status) => exits(status, 'verify', '-ignore=auth/token/', '-ignore=sys/mounts/secret/', twin.url);
  const evaluates = (status, entityId = bob[2], path = 'sys/mounts') => {
    const auth = { policies: ['default'], token_policies: ['default'], entity_id: entityId };
    const request = { id: '1', operation: 'read', path, namespace: { path: 'red/' } };
    writeFileSync(join(folder, 'log'), JSON.stringify({ type: 'request', auth, request }));
    return exits(status, 'verify', '-audit-log=log');
  };

  before(async () => {
    mock.keepAliveTimeout = 0;
    await once(mock.listen(0, '127.0.0.1'), 'listening');
    address = `http://127.0.0.1:${mock.address().port}`;
    [target, twin] = await Promise.all([startDevServer(), startDevServer()]);
    [report] = await Promise.all([target, twin].map((server) => run(server, '-yes', '-force', address)));
  });
  after(async () => {
    mock.close().closeAllConnections();
    await Promise.all([target?.stop(), twin?.stop()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('imports entities into their namespaces, with memberships and login MFA keys', async () => {
    assert.equal(report.status, 0, report.output);
    const { id, direct_group_ids: groups } = await read('red/identity/entity/name/bob');
    assert.deepEqual(groups.map((each) => each.split('.')[0]).sort(), [STAFF, DEVS, LDAP].sort());
    assert.deepEqual((await read(`red/identity/entity/id/${id}/access`)).enrolled_mfa_method_ids, [LOGIN]);
    assert.equal((await read('red/identity/group/name/staff')).member_entity_ids.length, 3);
    assert.equal((await read('red/identity/entity/name/eve')).disabled, true);
    assert.equal(await read('identity/entity/name/eve'), undefined);
    assert.match(report.output, /members of the group devs +1/);
  });

  it('imports step-up methods, and names what the API does not return', async () => {
    assert.equal((await read('sys/mfa/method/totp/phone')).digits, 8);
    assert.equal((await read('sys/mfa/method/duo/duo')).pushinfo, 'a=b');
    assert.match(report.output, /step-up MFA method "ping" +1 .*settings_file_base64/);
    assert.match(report.output, /TOTP enrollments of the step-up MFA method "phone"/);
    assert.doesNotMatch(report.output, /canary|"no"/);
  });

  it('passes verification only once a user is enrolled', async () => {
    for (const check of [compares, evaluates]) assert.match(await check(3), /acl\/guard .*"phone".*no enrolled/);
    await send('POST', 'sys/mfa/method/totp/phone/admin-generate', { entity_id: ANN });
    await compares(0);
    await evaluates(0, `${MERGED}.red123`);
  });

  it('fails verification for an entity of the log that is missing', async () => {
    assert.match(await evaluates(3, randomUUID(), 'auth/token/lookup-self'), /entity .*deleted/);
  });

  it('keeps methods and enrollments in a catch-up from a snapshot, and applies changes of entities', async () => {
    const snapshot = new OldServer();
    const changes = {
      'logical/identity/packer/buckets/1': bucket({ 2: ANN, 3: 'ann', 8: 'guard' }),
      'namespaces/red/logical/ns_identity/packer/buckets/1': bucket({ ...bob, 8: ['own', 'phone'] }),
      ...Object.fromEntries(
        ['phone', 'duo', 'ping'].map((name) => [`namespaces/red/sys/policy/${name}`, { Raw: guarded(name) }]),
      ),
    };
    for (const [key, value] of Object.entries({ ...storage, ...changes })) snapshot.put(key, value);
    await snapshot.save(join(folder, 'snap'));
    writeFileSync(join(folder, 'keys'), snapshot.shares.map((share) => Buffer.from(share).toString('hex')).join('\n'));
    assert.match(
      await exits(0, '-yes', '-force', '-overwrite', '-keys-file=keys', 'snap'),
      /"ping" +1 .*running server/,
    );
    assert.equal((await read(`identity/entity/id/${ANN}/access`)).enrolled_mfa_method_ids.length, 1);
    assert.equal(await read('red/identity/entity/name/eve'), undefined);
    const { auth } = (await send('POST', 'red/auth/users/login/bob', { password: 'p' })).body;
    assert.deepEqual([auth.entity_id.split('.')[0], auth.identity_policies], [BOB, ['own', 'phone', 'staff']]);
  });

  it('fails verification for missing entities, and for methods that are missing or unusable', async () => {
    await send('POST', 'sys/policies/acl/duo', { policy: guarded('duo') });
    await send('DELETE', 'sys/auth/users');
    await send('POST', 'sys/mfa/method/totp/phone', { issuer: 'Old' });
    const output = await compares(3);
    for (const line of [
      `red/identity/entity/id/${EVE}.* missing in Coffer`,
      `red/identity/entity/id/${BOB}.* not enrolled in "phone"`,
      'sys/mfa/method/totp/phone +differs in algorithm',
      'red/sys/policies/acl/ping .*does not exist',
      'red/sys/policies/acl/duo .*push method of an ancestor',
      'sys/policies/acl/duo .*auth method',
    ])
      assert.match(output, new RegExp(`^${line}`, 'm'));
  });
});
