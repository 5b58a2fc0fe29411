/** `operator import verify` against a real Vault: its objects, its audit log and its configuration. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { canonicalMountType } from '../../../libs/base/kernel/dist/index.js';
import { AUTH_OBJECTS } from '../../../libs/clients/import/dist/verify/auth-objects.js';
import { ENGINE_OBJECTS } from '../../../libs/clients/import/dist/verify/engine-objects.js';
import { freePort } from '../../../libs/testing/dist/free-port.js';
import { ServerProcess, call, must } from '../../harness/cluster.mjs';
import { coffer } from '../../harness/program.mjs';
import { environment } from '../programs.mjs';
import { CANARY, fillEngines } from './fill-engines.mjs';

const grant = (path, ...capabilities) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const RESTRICTED =
  'path "kv/form" { capabilities = ["create", "update"] allowed_parameters = { a = ["1"], b = [true] } }';

/** Set by `fillForVerify`. */
let folder, source, target, filled, engines, limited, worker;

const at = (name) => join(folder, name);
/** Not synchronous: this process also serves the auth methods' requests. */
const run = (program, { url, token }, args, sourceToken = source.token) =>
  new Promise((resolve) => {
    const env = environment({ HOME: folder, VAULT_ADDR: url, VAULT_TOKEN: token, VAULT_SOURCE_TOKEN: sourceToken });
    execFile(program, args, { env, cwd: folder }, (error, stdout, stderr) =>
      resolve({ status: error?.code ?? 0, stdout, output: stdout + stderr }),
    );
  });
const verify = (...args) => run(coffer, target, ['operator', 'import', 'verify', ...args]);
const verifyJson = async (...args) => {
  const { status, stdout, output } = await verify('-format=json', ...args);
  assert.notEqual(stdout, '', output);
  return { status, output, ...JSON.parse(stdout) };
};
const put = (server, path, body = {}) => must(server, 'POST', path, body);
const read = async (server, path) => (await must(server, 'GET', path)).data;
const logLength = () => statSync(at('audit.log')).size;
const logSince = (length) => readFileSync(at('audit.log')).subarray(length).toString();

/** Adds to the Vault of import-auth.test.mjs, before its import. */
export async function fillForVerify(fixture) {
  ({ folder, source, target, filled } = fixture);
  engines = await fillEngines(source);
  const policy = grant('kv/new/*', 'create', 'list') + grant('sys/audit', 'read') + grant('late/*', 'read');
  await put(source, 'sys/policies/acl/worker', { policy: policy + RESTRICTED });
  const create = async (body) => (await put(source, 'auth/token/create', body)).auth;
  [limited, worker] = [await create({ policies: 'app', num_uses: 2 }), await create({ policies: 'worker' })];
}

/** Tests that need the copy as it was imported, and leave it so. */
export function verifyCorrectCopy() {
  before(() => put(target, 'sys/audit/file', { type: 'file', options: { file_path: 'stdout' } }));

  it('can compare every type that both servers have', async () => {
    const [theirs, ours] = [await read(source, 'sys/plugins/catalog'), await read(target, 'sys/plugins/catalog')];
    const lacking = (table, known) =>
      ours[table].filter((type) => theirs[table].includes(type) && !known.has(canonicalMountType(table, type)));
    assert.deepEqual([...lacking('auth', AUTH_OBJECTS), ...lacking('secret', ENGINE_OBJECTS)], []);
  });

  it('finds no difference after an import, and only reads', async () => {
    const length = logLength();
    const { status, comparison } = await verifyJson(source.url);
    const requests = logSince(length).trim().split('\n');
    assert.deepEqual([comparison.differences, comparison.failures, status], [[], [], 0]);
    const empty = comparison.parts.filter(({ equal }) => equal === 0);
    assert.deepEqual(empty, []);
    assert.ok(comparison.unreadable.some(({ part, what }) => part === 'auth/userpass/' && what === 'passwords'));
    const others = requests
      .map((line) => JSON.parse(line))
      .filter(({ request, response }) => !['read', 'list'].includes(request.operation) || response?.secret?.lease_id)
      .map(({ request }) => request.path);
    const lookups = ['auth/approle/role/web/secret-id-accessor/lookup', 'auth/token/lookup-accessor'];
    assert.deepEqual([...new Set(others)].sort(), lookups);
    for (const server of [source, target]) {
      assert.equal((await put(server, 'auth/token/lookup-accessor', { accessor: limited.accessor })).data.num_uses, 2);
      await put(server, 'sys/wrapping/lookup', { token: filled.wrapped.secret.token });
    }
  });

  it('says what it may not read, and does not pass', async () => {
    await put(target, 'sys/policies/acl/no-kv', {
      policy: grant('*', 'read', 'list', 'update', 'sudo') + grant('kv/app', 'deny'),
    });
    const { client_token: token } = (await put(target, 'auth/token/create', { policies: 'no-kv' })).auth;
    const ignored = ['-ignore=sys/policies/acl/no-kv', '-ignore=auth/token/accessors/'];
    const { status, output } = await run(coffer, { ...target, token }, [
      'operator',
      'import',
      'verify',
      ...ignored,
      source.url,
    ]);
    await put(target, 'auth/token/revoke', { token });
    await must(target, 'DELETE', 'sys/policies/acl/no-kv');
    assert.match(output, /kv\/app +Coffer responded with status 403/);
    assert.equal(status, 4, output);
  });

  it('rejects a wrong token, the same server twice, and a call without a check', async () => {
    const command = ['operator', 'import', 'verify'];
    const outcomes = [
      [await run(coffer, target, [...command, source.url], 'wrong'), 2, /Error reading the source: [^]*403/],
      [await run(coffer, target, [...command, target.url], target.token), 2, /the same cluster/],
      [await verify(), 1, /nothing to verify/],
      [await verify('-audit-log=absent'), 2, /Error reading the audit log absent/],
    ];
    for (const [{ status, output }, code, text] of outcomes) assert.ok(status === code && text.test(output), output);
  });
}

/** Tests that change both servers. */
export function verifyChangedCopy() {
  describe('with an audit log', () => {
    const send = (token, method, path, body) => call(source.url, method, path, { token, body });
    const rows = ({ findings }) =>
      findings.map(({ kind, operation, path, count }) => [kind, operation, path, count]).sort();
    let log;

    before(async () => {
      const length = logLength();
      const { jwt, ldap, approle } = filled.tokens;
      for (const { client_token: token } of [jwt, ldap, approle])
        for (const path of ['kv/app', 'kv/staff', 'kv/shop', 'auth/token/lookup-self', 'sys/internal/ui/mounts/kv/app'])
          await send(token, 'GET', path);
      for (const method of ['POST', 'POST', 'DELETE'])
        await send(worker.client_token, method, 'kv/new/a', { a: CANARY });
      for (const path of ['kv/new?list=true', 'sys/audit', 'late/a']) await send(worker.client_token, 'GET', path);
      for (const b of [true, false]) await send(worker.client_token, 'POST', 'kv/form', { b });
      await send(undefined, 'POST', 'auth/userpass/login/ann', { password: CANARY });
      await send('invalid', 'GET', 'kv/app');
      await send(source.token, 'GET', 'kv/app');
      log = logSince(length);
      writeFileSync(at('same.log.gz'), gzipSync(log));
    });

    it('reaches the decisions of Vault', async () => {
      const { status, audit_logs: logs } = await verifyJson('-audit-log=same.log.gz');
      assert.deepEqual([logs[0].findings, status], [[], 0]);
      const logged = log.match(/"type":"request"/g).length;
      assert.ok(logged > 20);
      assert.deepEqual(logs[0].requests, { same: logged - 1, different: 0, unknown: 0, skipped: 1 });
    });

    it("reads them from a container's output, and counts the server's own lines", async () => {
      const own = readFileSync(at('vault.log'), 'utf8')
        .split('\n')
        .filter((line) => line.trim());
      const lines = [...own, ...log.split('\n')].map((line) => JSON.stringify({ log: `${line}\n`, stream: 'stdout' }));
      writeFileSync(at('docker.log'), lines.join('\n'));
      const { status, audit_logs: logs } = await verifyJson('-audit-log=same.log.gz', '-audit-log=docker.log');
      assert.deepEqual([logs[1], status], [{ ...logs[0], file: 'docker.log', other_lines: own.length }, 0]);
    });

    it('reports damaged lines and hashed values, and does not pass', async () => {
      const length = logLength();
      await send(worker.client_token, 'POST', 'kv/form', { a: '1' });
      writeFileSync(
        at('damaged.log'),
        `{"type":"${CANARY}\n${logSince(length)}{"type":"request"}\n${log.slice(0, 100)}`,
      );
      const { status, output, audit_logs: logs } = await verifyJson('-audit-log=damaged.log');
      assert.deepEqual(rows(logs[0]), [['unknown', 'update', 'kv/form', 1]]);
      assert.deepEqual([status, logs[0].damaged.lines.map(({ line }) => line)], [4, [1, 4, 5]]);
      assert.ok(!output.includes(CANARY));
    });

    it('lists the decisions that differ, and the paths and clients that Coffer would not serve', async () => {
      const length = logLength();
      await put(source, 'sys/mounts/late', { type: 'kv' });
      await send(worker.client_token, 'GET', 'late/a');
      await send(
        (await put(source, 'auth/local/login/bob', { password: 'secret' })).auth.client_token,
        'GET',
        'auth/token/lookup-self',
      );
      await send(source.token, 'GET', `late/${worker.client_token}`);
      writeFileSync(at('changed.log'), log + logSince(length));
      await put(target, `identity/group/id/${filled.groups.ldap}`, { policies: 'other' });
      const policy = grant('kv/new/*', 'create', 'update', 'list') + grant('sys/audit', 'read', 'sudo');
      await put(target, 'sys/policies/acl/worker', { policy: policy + RESTRICTED });
      const { status, audit_logs: logs } = await verifyJson('-audit-log=changed.log');
      assert.deepEqual(rows(logs[0]), [
        ['allowed', 'read', 'sys/audit', 1],
        ['allowed', 'update', 'kv/new/a', 1],
        ['batch-token', '*', '*', 1],
        ['denied', 'read', 'kv/staff', 1],
        ['not-served', 'read', 'late/(redacted)', 1],
        ['not-served', 'read', 'late/a', 1],
      ]);
      assert.equal(status, 3);
      const { output } = await verify('-audit-log=changed.log');
      assert.match(output, /Allowed by Vault, denied by Coffer:[^:]*kv\/staff .* ldap-ann from 127\.0\.0\.1/);
    });

    it('evaluates requests only with sudo in the root namespace, and names an invalid field', async () => {
      const evaluate = (token, request, path = '') =>
        call(target.url, 'POST', `${path}sys/import-evaluate`, { token, body: { requests: [request] } });
      const request = { path: 'team/kv/a', operation: 'read', policies: ['own'], token_namespace: 'team/' };
      await put(target, 'sys/policies/acl/evaluate', { policy: grant('sys/import-evaluate', 'update') });
      const { client_token: token } = (await put(target, 'auth/token/create', { policies: 'evaluate' })).auth;
      await put(target, 'sys/namespaces/team');
      await put(target, 'team/sys/mounts/kv', { type: 'kv' });
      await put(target, 'team/sys/policies/acl/own', { policy: grant('kv/a', 'read') });
      assert.equal((await evaluate(token, request)).status, 403);
      assert.ok([400, 404].includes((await evaluate(target.token, request, 'team/')).status));
      const [{ decision, route }] = (await evaluate(target.token, request)).body.data.results;
      assert.deepEqual([decision, route], ['allow', 'served']);
      const { body } = await evaluate(target.token, { ...request, policies: 'own' });
      assert.deepEqual(body.errors, ['requests[0].policies: expected a list of strings']);
      await put(target, 'auth/token/revoke', { token });
    });
  });

  it('finds each planted difference, and prints no secret', async () => {
    const { jwt, userpass } = filled.tokens;
    const [secretId] = (await read(source, 'auth/approle/role/web/secret-id?list=true')).keys;
    await put(source, 'kv/deep/ü%20%231%3F', { [CANARY]: CANARY, more: 1 });
    await put(source, 'kv2/undelete/team/db', { versions: [2] });
    await put(target, 'kv2/data/other', { data: { password: `${CANARY}-a` } });
    await put(source, 'kv2/data/other', { data: { password: `${CANARY}-b` } });
    await put(source, 'transit/keys/aes/rotate');
    await put(source, 'pki/revoke', { serial_number: engines.serial });
    await put(source, 'database/roles/app', { creation_statements: ['SELECT 2', 'SELECT 1'] });
    await put(source, 'auth/userpass/users/ann', { token_ttl: '1h' });
    await put(source, 'auth/token/revoke-accessor', { accessor: jwt.accessor });
    await put(source, 'auth/approle/role/web/secret-id-accessor/destroy', { secret_id_accessor: secretId });
    await put(target, `identity/entity/id/${userpass.entity_id}`, { metadata: { [CANARY]: CANARY } });
    await put(source, 'sys/mounts/ssh/tune', { max_lease_ttl: '5h' });
    await put(source, 'sys/quotas/rate-limit/logins', { rate: 400 });
    await must(target, 'DELETE', 'totp/keys/web');
    // Vault leaves these fields out where they are not set.
    await put(target, 'sys/mounts/kv/tune', { audit_non_hmac_response_keys: 'data' });
    await put(target, 'sys/auth/approle/tune', { user_lockout_config: { lockout_disable: true } });
    await put(target, 'auth/token/roles/ci', { token_num_uses: 3 });
    const { status, output, comparison } = await verifyJson(source.url);
    const found = new Map(comparison.differences.map(({ object, kind, fields }) => [object, fields.join() || kind]));
    const planted = {
      'kv/deep/ü #1?': /^the secret data$/,
      'kv2/data/team/db?version=2': /^missing$/,
      'kv2/data/other?version=2': /^the secret data$/,
      'transit/keys/aes': /latest_version \(source 3, Coffer 2\)/,
      [`pki/certs/revoked/${engines.serial}`]: /^missing$/,
      'database/roles/app': /^creation_statements$/,
      'auth/userpass/users/ann': /token_ttl \(source 3600, Coffer 7200\)/,
      [`auth/token/accessors/${jwt.accessor}`]: /^extra$/,
      [`auth/approle/role/web/secret-id/${secretId}`]: /^extra$/,
      [`identity/entity/id/${userpass.entity_id}`]: /^metadata$/,
      [`identity/group/id/${filled.groups.ldap}`]: /^policies$/,
      'sys/mounts/ssh/': /config.max_lease_ttl/,
      'sys/mounts/kv/': /^config.audit_non_hmac_response_keys$/,
      'sys/auth/approle/': /^config.user_lockout_config/,
      'auth/token/roles/ci': /^token_num_uses$/,
      'sys/mounts/late/': /^missing$/,
      'sys/namespaces/team/': /^extra$/,
      'sys/policies/acl/worker': /^policy$/,
      'sys/quotas/rate-limit/logins': /rate \(source 400, Coffer 500\)/,
      'totp/keys/web': /^missing$/,
    };
    for (const [object, expected] of Object.entries(planted)) assert.match(found.get(object) ?? '', expected, object);
    const text = await verify(source.url);
    assert.match(text.output, /totp\/keys\/web +missing in Coffer/);
    for (const secret of [CANARY, source.token, target.token, userpass.client_token])
      assert.ok(!(output + text.output).includes(secret));
    assert.deepEqual([status, text.status], [3, 3]);
  });

  it("converts Vault's configuration into one that starts a server, and leaves Vault's data alone", async () => {
    const port = await freePort();
    mkdirSync(at('old'));
    writeFileSync(at('old/vault.db'), '');
    const listener = [
      { tcp: { address: `127.0.0.1:${port}`, cluster_address: `127.0.0.1:${await freePort()}`, tls_disable: 1 } },
    ];
    const config = { storage: { raft: { path: at('old') } }, listener, seal: { nonesuch: {} }, license_path: 'a' };
    writeFileSync(at('vault.json'), JSON.stringify(config));
    const { status, stdout } = await verify('-config=vault.json', '-config-out=out.hcl');
    assert.match(stdout, /# unsupported: vault.json:1: seal "nonesuch"/);
    assert.deepEqual([status, statSync(at('out.hcl')).mode & 0o777], [3, 0o600]);
    assert.equal((await verify('-config=vault.json', '-config-out=out.hcl')).status, 2);
    writeFileSync(at('printed.hcl'), stdout);
    const server = new ServerProcess(
      [coffer, 'server', `-config=${at('printed.hcl')}`],
      at('printed.log'),
      environment({}),
    );
    try {
      while ((await call(`http://127.0.0.1:${port}`, 'GET', 'sys/health').catch(() => undefined))?.status !== 501) {
        assert.ok(server.alive, server.log);
        await sleep(100);
      }
      assert.doesNotMatch(server.log, /not in effect|unknown configuration/);
      assert.deepEqual(readdirSync(at('old')), ['vault.db']);
    } finally {
      await server.end();
    }
  });
}
