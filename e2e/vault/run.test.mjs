/** `coffer run` with a narrow token, against Coffer and Vault. PostgreSQL judges the credentials. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, before, describe, it } from 'node:test';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { call, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { startCoffer } from '../harness/running-command.mjs';
import { skipWithout, startVault, vault } from './programs.mjs';

const NARROW = ['secret/data/shop/*', 'old/*', 'database/creds/*', 'database/static-creds/*']
  .map((path) => `path "${path}" { capabilities = ["read"] }`)
  .join('\n');
const SHOW_LOGIN = ['--', 'sh', '-c', 'echo "login $username:$password"; exec cat'];

for (const [name, startServer] of Object.entries({ Coffer: startDevServer, Vault: startVault }))
  describe(`against ${name}`, { skip: skipWithout(vault) }, () => {
    let server, postgresql, narrow;
    const api = async (path, body, method = 'POST') => {
      const response = await call(server.url, method, path, { token: 'root', body });
      assert.ok(response.status < 300, JSON.stringify(response));
      return response.body;
    };
    const put = (path, data) => api(`secret/data/${path}`, { data });
    const tokenWith = async (body) => (await api('auth/token/create', body)).auth.client_token;
    const start = (args, token = narrow, command = 'run') =>
      startCoffer([command, ...args], {
        env: { PATH: process.env.PATH, HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: token },
      });
    const url = (login) => `postgres://${login}@127.0.0.1:${postgresql.port}/postgres`;
    const query = (login, sql) => spawnSync('psql', [url(login), '-wAtc', sql], { encoding: 'utf8' }).stdout.trim();
    const works = (login) => query(login, 'SELECT 1') === '1';
    const users = () => query('coffer', "SELECT count(*) FROM pg_roles WHERE rolname LIKE 'v-%'");
    const end = async ({ child, ended }) => {
      child.stdin.end();
      const { code, stderr } = await ended;
      assert.equal(code, 0, stderr);
      assert.equal(users(), '0');
      return stderr;
    };

    before(async () => {
      [server, postgresql] = [await startServer(), await runPostgresqlWithPasswords()];
      await api('sys/mounts/old', { type: 'kv' });
      await api('sys/mounts/database', { type: 'database' });
      await api('database/config/shop', {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `${url('coffer')}?sslmode=disable`,
        allowed_roles: '*',
      });
      const role = { db_name: 'shop', creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'` };
      await api('database/roles/shop', { ...role, default_ttl: '1h' });
      await api('database/roles/renewed', { ...role, default_ttl: '6s' });
      await api('database/roles/limited', { ...role, default_ttl: '9s', max_ttl: '9s' });
      await api('database/roles/stuck', { ...role, revocation_statements: 'SELECT 1/0' });
      await api('sys/policies/acl/narrow', { policy: NARROW });
      narrow = await tokenWith({ policies: ['narrow'] });
      await eventually('the KV engine', () => put('shop/dev', { A: 'dev', PORT: 8080, 'a.b': 'é\n"$x' }));
      await put('billing', { KEY: 'hidden' });
    });
    after(() => Promise.all([server?.stop(), postgresql?.program.remove()]));

    it('keeps the names of keys, and lets later paths override earlier ones', async () => {
      await api('old/base', { A: 'base', B: 'base', data: { nested: true } });
      const paths = ['-path=old/base', '-path=/secret/shop/dev/'];
      const { stdout, stderr } = await start([...paths, '--', 'printenv', 'A', 'B', 'PORT', 'a.b', 'data']).ended;
      assert.deepEqual([stdout, stderr], ['dev\nbase\n8080\né\n"$x\n{"nested":true}\n', '']);
    });

    it('names a missing, deleted or denied secret, starts nothing, and revokes what it has read', async () => {
      await put('shop/deleted', { A: '1' });
      await api('secret/data/shop/deleted', undefined, 'DELETE');
      for (const [path, message] of Object.entries({
        'secret/shop/none': /^No value found at secret\/shop\/none\n/,
        'secret/shop/deleted': /secret\/shop\/deleted: its current version is deleted/,
        'secret/billing': /^Error reading secret\/billing[^]*permission denied/,
      })) {
        const { code, stdout, stderr } = await start(['-path=database/creds/shop', `-path=${path}`, 'echo']).ended;
        assert.deepEqual([code, stdout, users()], [2, '', '0']);
        assert.match(stderr, message);
      }
    });

    it("resolves references with the caller's token, and only to KV secrets and named paths", async () => {
      for (const [reference, message] of Object.entries({
        '${secret/billing#KEY}': /Error reading secret\/billing[^]*permission denied/,
        '${auth/token/lookup-self#id}': /not in a secrets engine/,
        '${secret/../../auth/token/lookup-self#id}': /Invalid path/,
        '${database/creds/shop#password}': /neither a KV secret/,
      })) {
        await put('shop/linked', { URL: reference });
        const { stdout, stderr } = await start(['-path=secret/shop/linked', '-resolve-references', 'env']).ended;
        assert.equal(stdout, '');
        assert.match(stderr, message);
      }
    });

    it('resolves references and asks for consent in kv export too', async () => {
      await put('shop/linked', { URL: '${secret/shop/dev#A}:${N}', N: 1, PATH: '/tmp' });
      const exported = (...flags) => start(['export', ...flags, 'secret/shop/linked'], narrow, 'kv').ended;
      assert.equal((await exported('-target=docker', '-keys=URL', '-resolve-references')).stdout, 'URL=dev:1\n');
      assert.equal(JSON.parse((await exported('-target=json')).stdout).URL, '${secret/shop/dev#A}:${N}');
      const { code, stdout, stderr } = await exported('-target=shell');
      assert.deepEqual([code, stdout], [1, '']);
      assert.match(stderr, /secret\/shop\/linked sets "PATH"/);
      assert.match((await exported('-target=shell', '-allow-env=PATH')).stdout, /PATH=.?\/tmp/);
    });

    it('asks for a login when the token has expired', async () => {
      const token = await tokenWith({ policies: ['narrow'] });
      await api('auth/token/revoke', { token });
      assert.match((await start(['-path=secret/shop/dev', 'true'], token).ended).stderr, /Run "coffer login"/);
    });

    it('revokes credentials at exit, with and without the right to revoke', async () => {
      await put('shop/linked', { URL: url('${database/creds/shop#username}:${database/creds/shop#password}') });
      const flags = ['-path=secret/shop/linked', '-path=database/creds/shop', '-resolve-references'];
      for (const token of [narrow, 'root']) {
        const result = await start([...flags, 'sh', '-c', 'psql "$URL" -wAtc "SELECT 1"; exit 3'], token).ended;
        assert.deepEqual([result.code, result.stdout, users()], [3, '1\n', '0']);
        assert.doesNotMatch(result.stderr, /WARNING|Error/);
      }
    });

    it('renews the credentials and the token, and revokes after SIGTERM', async () => {
      const token = await tokenWith({ policies: ['narrow'], ttl: '8s' });
      const running = start(['-path=database/creds/renewed', ...SHOW_LOGIN], token);
      const [, login] = await running.printed(/login (.+)\n/);
      const later = await tokenWith({ ttl: '9s' });
      const lookUp = () => call(server.url, 'GET', 'auth/token/lookup-self', { token: later });
      await eventually('a later token to expire', async () => (await lookUp()).status === 403);
      assert.ok(works(login));
      running.child.kill();
      assert.deepEqual([(await running.ended).code, users()], [143, '0']);
    });

    it('replaces credentials before their maximum TTL with -watch, and warns without it', async () => {
      const plain = start(['-path=database/creds/limited', ...SHOW_LOGIN]);
      const watching = start(['-watch', '-watch-interval=1h', '-path=database/creds/limited', ...SHOW_LOGIN]);
      const [, first, second] = await watching.printed(/login (.+)\nlogin (.+)\n/);
      assert.ok(first !== second && works(second));
      await plain.printed(/database\/creds\/limited cannot be renewed further/);
      plain.child.stdin.end();
      await plain.ended;
      await end(watching);
    });

    it('restarts for a changed reference, and keeps its lease and values while a read fails', async () => {
      await put('shop/shared', { HOST: 'one' });
      await put('shop/linked', { URL: '${secret/shop/shared#HOST}' });
      const flags = ['-watch', '-watch-interval=1s', '-resolve-references', '-path=secret/shop/linked'];
      const running = start([...flags, '-set=U=${database/creds/shop#username}', 'sh', '-c', 'echo $URL $U; exec cat']);
      await running.printed(/^one/);
      await api('secret/data/shop/shared', undefined, 'DELETE');
      await running.printed(/keeps its current values[^]*secret\/shop\/shared/);
      await put('shop/shared', { HOST: 'two' });
      await running.printed(/^one (v-.+)\ntwo \1\n/);
      assert.deepEqual((await end(running)).match(/restarting.*/g), ['restarting, because URL changed']);
    });

    it('restarts when a static role is rotated, and not as its TTL counts down', async () => {
      postgresql.run('CREATE ROLE fixed LOGIN');
      await api('database/static-roles/fixed', { db_name: 'shop', username: 'fixed', rotation_period: '1h' });
      const running = start(['-watch', '-watch-interval=1s', '-path=database/static-creds/fixed', ...SHOW_LOGIN]);
      await running.printed(/login/);
      const ttl = async () => (await api('database/static-creds/fixed', undefined, 'GET')).data.ttl;
      const first = await ttl();
      await eventually('the TTL to fall', async () => (await ttl()) < first - 2);
      await api('database/rotate-role/fixed', {});
      const [, login] = await running.printed(/login .+\nlogin (.+)\n/);
      assert.ok(works(login));
      await end(running);
    });

    it('replaces credentials that an operator has revoked', async () => {
      const running = start(['-watch', '-watch-interval=1s', '-path=database/creds/shop', ...SHOW_LOGIN]);
      await running.printed(/login/);
      await api('sys/leases/revoke-prefix/database/creds/shop', {});
      assert.ok(works((await running.printed(/login .+\nlogin (.+)\n/))[1]));
      assert.doesNotMatch(await end(running), /WARNING/);
    });

    it('says that it waits for a revocation, and gives up on Ctrl-C', async (t) => {
      const running = start(['-path=database/creds/shop', ...SHOW_LOGIN]);
      await running.printed(/login/);
      process.kill(server.process.pid, 'SIGSTOP');
      t.after(() => process.kill(server.process.pid, 'SIGCONT'));
      running.child.stdin.end();
      await running.printed(/waiting for the server to revoke/);
      running.child.kill('SIGINT');
      assert.equal((await running.ended).signal, 'SIGINT');
    });

    it('warns when the database does not revoke the credentials', async () => {
      for (const token of [narrow, 'root']) {
        const { stderr } = await start(['-path=database/creds/stuck', 'true'], token).ended;
        assert.match(stderr, /WARNING! The lease database\/creds\/stuck\/\S+ may still be valid/);
      }
    });
  });
