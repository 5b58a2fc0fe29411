/** Audit devices against those who may enable one, or only send requests; `e2e/storage/audit-devices` has who writes to the storage. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { eventually, root as installation } from '../harness/program.mjs';

describe('a server with an audit log', () => {
  let server;
  let folder;
  let file;
  const root = { token: 'root' };
  const ask = (method, path, options = {}) => call(server.url, method, path, { ...root, ...options });
  const enable = (name, path, options = {}) =>
    ask('PUT', `sys/audit/${name}`, { body: { type: 'file', options: { file_path: path, ...options } } });
  const entries = (path = file) => readFileSync(path, 'utf8').trim().split('\n').map(JSON.parse);
  /** What a request adds to the log, in bytes. */
  const growth = async (work) => {
    const before = statSync(file).size;
    await work();
    return statSync(file).size - before;
  };

  before(async () => {
    server = await startDevServer();
    folder = join(server.folder, 'logs');
    mkdirSync(join(folder, 'profile.d'), { recursive: true });
    file = join(folder, 'audit.log');
    assert.equal((await ask('POST', 'sys/auth/userpass', { body: { type: 'userpass' } })).status, 204);
    assert.equal((await enable('main', file)).status, 204);
  });
  after(() => server?.stop());

  it('writes little of a request, however many texts it has', async () => {
    const many = Array.from({ length: 900 }, (_, index) => `v${index}`);
    const bodies = {
      list: { password: 'x', list: many },
      names: { password: 'x', ...Object.fromEntries(many.map((name) => [name, 'v'])) },
      nested: { password: 'x', a: many.map((name) => ({ [name]: [name] })).slice(0, 300) },
    };
    for (const [kind, body] of Object.entries(bodies)) {
      const bytes = await growth(() => call(server.url, 'POST', 'auth/userpass/login/nobody', { body }));
      assert.ok(bytes < 4000, `${kind}: ${bytes} bytes`);
      assert.match(JSON.stringify(entries().at(-1).request.data), /"#json"/);
    }
    // With a token, more of it; and what is asked for is found.
    const data = Object.fromEntries(many.map((name) => [name, name]));
    const bytes = await growth(() => ask('POST', 'secret/data/many', { body: { data } }));
    assert.ok(bytes < 8000, `${bytes} bytes`);
    const { body } = await ask('POST', 'sys/audit-hash/main', { body: { input: JSON.stringify(data) } });
    assert.deepEqual(entries().at(-3).request.data, { data: { '#json': body.data.hash } });
    const { body: token } = await ask('POST', 'sys/audit-hash/main', { body: { input: 'root' } });
    assert.equal(entries().at(-1).auth.client_token, token.data.hash);
  });

  it('names the policies that a caller has by its groups, and the uses that its token has left', async () => {
    const user = { password: 'pw', token_policies: 'own', token_num_uses: 3 };
    await ask('POST', 'auth/userpass/users/ann', { body: user });
    const logIn = async () => (await ask('POST', 'auth/userpass/login/ann', { body: { password: 'pw' } })).body.auth;
    const { entity_id: entity } = await logIn();
    await ask('POST', 'identity/group', { body: { name: 'team', policies: 'of-team', member_entity_ids: entity } });
    const { client_token: token } = await logIn();
    const { auth: given, mount_point: place, mount_class: kind } = entries().at(-1).response;
    assert.deepEqual(
      [given.identity_policies, given.num_uses, place, kind],
      [['of-team'], 3, 'auth/userpass/', 'auth'],
    );
    await ask('GET', 'secret/data/none', { token });
    const { auth, request } = entries().at(-1);
    assert.deepEqual(auth.policies, ['default', 'of-team', 'own']);
    assert.deepEqual([auth.token_policies, auth.identity_policies], [['default', 'own'], ['of-team']]);
    assert.deepEqual([auth.remaining_uses, request.client_id, request.mount_class], [3, entity, 'secret']);
  });

  it('writes little of what a token carries along', async () => {
    const meta = Object.fromEntries(Array.from({ length: 2000 }, (_, index) => [`name-${index}`, 'v'.repeat(50)]));
    const { body } = await ask('POST', 'auth/token/create', { body: { meta, policies: ['default'] } });
    const token = body.auth.client_token;
    const bytes = await growth(() => ask('GET', 'auth/token/lookup-self', { token }));
    assert.ok(bytes < 8000, `${bytes} bytes`);
  });

  it('writes little of what needs many bytes, wherever it stands', async () => {
    const dollars = '$'.repeat(4096);
    const meta = Object.fromEntries(Array.from({ length: 15 }, (_, index) => [`k${index}`, dollars]));
    const policies = Array.from({ length: 200 }, (_, index) => `${'$'.repeat(200)}${index}`);
    const { body } = await ask('POST', 'auth/token/create', { body: { meta, policies, display_name: dollars } });
    const token = body.auth.client_token;
    const long = '%24'.repeat(4000);
    const requests = {
      small: () => ask('GET', 'auth/token/lookup-self', { token }),
      path: () => ask('GET', `secret/data/${long}`, { token }),
      wrapped: () => ask('GET', `sys/internal/ui/mounts`, { token, headers: { 'X-Vault-Wrap-TTL': '60' } }),
      policy: () => ask('PUT', `sys/policies/acl/x`, { body: { policy: `# ${'$'.repeat(4000)}` } }),
    };
    for (const [kind, request] of Object.entries(requests)) {
      const bytes = await growth(request);
      assert.ok(bytes > 0 && bytes < 60_000, `${kind}: ${bytes} bytes`);
    }
    assert.ok(readFileSync(file, 'utf8').includes('"path":"secret/data/\\u0024'), 'it tells where the request went');
  });

  it('gives reasons without what a client made up', async () => {
    const rules = 'path "secret/data/n" { capabilities = ["create", "update"] allowed_parameters = { "data" = [] } }';
    await ask('PUT', 'sys/policies/acl/one', { body: { policy: rules } });
    const { body } = await ask('POST', 'auth/token/create', { body: { policies: ['one'] } });
    const token = body.auth.client_token;
    for (const name of ['hunter2-in-clear', 'h'.repeat(100_000)]) {
      const bytes = await growth(async () =>
        assert.equal((await ask('POST', 'secret/data/n', { token, body: { [name]: '' } })).status, 403),
      );
      assert.ok(bytes < 4000, `${bytes} bytes`);
      assert.match(entries().at(-1).auth.policy_results.reason, /parameter/);
    }
    assert.ok(!readFileSync(file, 'utf8').includes('hunter2'));
  });

  it('shows no secret, whatever a mount is tuned to show', async () => {
    const canary = 'CANARY-tuned';
    const keys = 'password,data,response,keys,value,secret_id';
    const tuning = { audit_non_hmac_response_keys: keys, audit_non_hmac_request_keys: keys };
    await ask('POST', 'sys/auth/approle', { body: { type: 'approle' } });
    for (const mount of ['secret', 'sys', 'auth/approle'])
      assert.equal((await ask('POST', `sys/mounts/${mount}/tune`, { body: tuning })).status, 204, mount);
    const data = { password: canary, list: [{ password: canary }] };
    assert.equal((await ask('POST', 'secret/data/tuned', { body: { data } })).status, 200);
    assert.equal((await ask('GET', 'secret/data/tuned')).body.data.data.password, canary);
    const wrapped = await ask('GET', 'secret/data/tuned', { headers: { 'X-Vault-Wrap-TTL': '60' } });
    const unwrapped = await ask('POST', 'sys/wrapping/unwrap', { token: wrapped.body.wrap_info.token });
    assert.equal(unwrapped.body.data.data.password, canary);
    await ask('POST', 'auth/approle/role/r', { body: {} });
    const { body } = await ask('POST', 'auth/approle/role/r/secret-id', { body: {} });
    const log = readFileSync(file, 'utf8');
    assert.ok(!log.includes(canary));
    assert.ok(body.data.secret_id && !log.includes(body.data.secret_id));
  });

  it('shows no body that was misread as a name', async () => {
    const canary = 'CANARY1secret';
    for (const text of [`\r\n{"password":"${canary}"}`, `\t{"a":"${canary}"}`, `\ufeff{"a":"${canary}"}`, canary]) {
      for (const path of ['auth/userpass/login/ann', 'cubbyhole/x', 'secret/data/x', 'no/such/mount'])
        await fetch(`${server.url}/v1/${path}`, {
          method: 'POST',
          headers: { 'X-Vault-Token': 'root', 'Content-Type': 'application/x-www-form-urlencoded' },
          body: text,
        });
      await ask('GET', 'cubbyhole/x');
    }
    assert.ok(!readFileSync(file, 'utf8').includes(canary));
  });

  it('is enabled for log files alone, and where logs lie', async () => {
    symlinkSync(installation, join(folder, 'out'));
    symlinkSync(join(server.folder, 'elsewhere.log'), join(folder, 'link.log'));
    const refused = [
      join(folder, 'profile.d/x.sh'),
      join(folder, 'profile.d/x.log'),
      join(folder, 'x.sh'),
      join(folder, '.bashrc'),
      join(folder, 'authorized_keys'),
      join(folder, 'out/x.log'),
      join(folder, 'link.log'),
      join(installation, 'x.log'),
    ];
    for (const path of refused) {
      const { status, body } = await enable('weapon', path, { mode: '0644' });
      assert.equal(status, 400, path);
      assert.match(body.errors[0], /file_path/);
      if (!path.endsWith('link.log')) assert.ok(!existsSync(path), path);
    }
    assert.match((await enable('weapon', join(folder, 'out/x.log'))).body.errors[0], /program directory/);
    for (const prefix of ['eval ', 'sh', '@reboot '])
      assert.equal((await enable('weapon', join(folder, 'b.log'), { prefix })).status, 400, prefix);
  });

  it('is enabled in folders that are not there yet, by the names that operators give', async () => {
    for (const name of ['new/coffer/audit.log', 'new/2026-audit.log', 'new/vault_r4.json', 'new/audit.log.1']) {
      assert.deepEqual(await enable('extra', join(folder, name)).then(({ status, body }) => [status, body]), [
        204,
        undefined,
      ]);
      assert.equal(statSync(join(folder, name)).mode & 0o777, 0o600);
      assert.equal((await ask('DELETE', 'sys/audit/extra')).status, 204);
    }
    assert.equal(statSync(join(folder, 'new/coffer')).mode & 0o777, 0o700);
    // The rule comes first: nobody makes a folder to hear then that it is the wrong one.
    const { status, body } = await enable('extra', join(installation, 'none/audit.log'));
    assert.deepEqual([status, existsSync(join(installation, 'none'))], [400, false]);
    assert.match(body.errors[0], /program directory/);
  });

  it('is not created with a filter that does not parse', async () => {
    const { status, body } = await enable('extra', join(folder, 'b.log'), {
      filter: 'operation ==',
    });
    assert.equal(status, 400);
    assert.match(body.errors[0], /filter: expected a value/);
    assert.ok(!existsSync(join(folder, 'b.log')));
  });

  it('has lines that run nothing when a shell reads them', async () => {
    const target = join(server.folder, 'pwned');
    const path = encodeURIComponent(`a$(id>${target})\`id>${target}\`;id>${target};`).replaceAll('%2F', '/');
    await ask('GET', `secret/data/${path}`);
    assert.ok(entries().at(-1).request.path.includes('$(id>'), 'the entry has the path as it was sent');
    execFileSync('bash', ['-c', `. ${file}; true`], { stdio: 'ignore', cwd: server.folder });
    assert.ok(!existsSync(target));
  });

  it('writes JSONx that is well-formed and runs nothing, without what a condition leaves out', async () => {
    const [xml, target] = [join(folder, 'xml.log'), join(server.folder, 'pwned')];
    const exclude = JSON.stringify([{ condition: '"/request/path" matches "^secret/"', fields: ['/request/data'] }]);
    const path = `secret/data/</a>"&;$(id>${target})`;
    // The second time its file is there, as after a restart.
    for (let round = 0; round < 2; round++) {
      assert.equal((await enable('xml', xml, { format: 'jsonx', exclude })).status, 204);
      for (const asked of [path, 'cubbyhole/a'])
        await ask('POST', encodeURIComponent(asked).replaceAll('%2F', '/'), { body: { data: { a: 'b' } } });
      assert.equal((await ask('DELETE', 'sys/audit/xml')).status, 204);
    }
    const read = `
import json, sys, xml.etree.ElementTree as tree
lines = [tree.fromstring('<a xmlns:json="x">%s</a>' % line) for line in sys.stdin]
asked = [line.find('*[@name="request"]') for line in lines]
print(json.dumps({one.findtext('*[@name="path"]'): one.find('*[@name="data"]') is not None for one in asked if one is not None}))`;
    const hasData = JSON.parse(execFileSync('python3', ['-c', read], { input: readFileSync(xml) }));
    assert.deepEqual([hasData[path], hasData['cubbyhole/a']], [false, true]);
    execFileSync('bash', ['-c', `. ${xml}; true`], { stdio: 'ignore', cwd: server.folder });
    assert.ok(!existsSync(target));
  });

  it('does not record what every node tells anybody', async () => {
    const bytes = await growth(async () => {
      for (const path of ['sys/health', 'sys/seal-status', 'sys/leader', 'sys/init'])
        assert.equal((await call(server.url, 'GET', path)).status, 200);
    });
    assert.equal(bytes, 0);
  });

  /** While no device works. The log takes one line of theirs in ten seconds, for each type of mount. */
  async function strangersFillNoLog() {
    const lines = (path) => server.process.log.split('\n').filter((line) => line.includes(path)).length;
    const many = (method, path, options) =>
      Promise.all(Array.from({ length: 30 }, () => call(server.url, method, path, options)));
    const answers = [
      ...(await many('POST', 'auth/userpass/login/stranger-1', { body: { password: 'x' } })),
      ...(await many('GET', 'cubbyhole/stranger-2', { token: 'made-up' })),
      ...(await many('GET', 'cubbyhole/known', root)),
    ];
    assert.deepEqual([...new Set(answers.map(({ status }) => status))], [500]);
    await eventually('each failure of a known client is logged', () => lines('cubbyhole/known') === 30);
    for (const path of ['stranger-1', 'stranger-2'])
      assert.ok(lines(path) > 0 && lines(path) < 10, `${lines(path)} lines of ${path}`);
  }

  it('refuses requests while no device works, but tells its health; and comes back by itself', async () => {
    const ready = async () => (await fetch(`${server.url}/health/ready`)).status;
    assert.equal(await ready(), 200);
    rmSync(folder, { recursive: true });
    server.process.signal('SIGHUP');
    await eventually('it refuses', async () => (await ask('GET', 'secret/data/x')).status === 500);
    assert.equal((await call(server.url, 'GET', 'sys/health')).status, 200);
    assert.equal((await call(server.url, 'GET', 'sys/seal-status')).status, 200);
    await strangersFillNoLog();
    const answer = await fetch(`${server.url}/health/ready`);
    assert.equal(answer.status, 503);
    assert.match((await answer.json()).error.audit.reason, /audit device/);
    mkdirSync(folder);
    // No request helps: a balancer sends none.
    await eventually('it is ready again', async () => (await ready()) === 200);
    assert.equal(entries()[0].type, 'gap');
    assert.ok(entries()[0].missing_lines > 0);
  });

  it('ends with a line of its own, and a warning in the log', async () => {
    assert.equal((await ask('DELETE', 'sys/audit/main')).status, 204);
    const { chain, ...last } = entries().at(-1);
    assert.deepEqual({ ...last, time: undefined }, { time: undefined, type: 'disabled', device: 'main/' });
    assert.equal(chain.last, true);
    assert.match(server.process.log, /WARN.*audit device was disabled by a request.*main\//);
  });
});
