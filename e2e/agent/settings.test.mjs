/** Settings and files that people bring from Vault's agent and proxy, beside a real server. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Agents, readThrough } from '../harness/agents.mjs';
import { call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

describe("Vault's agent and proxy settings", () => {
  let server;
  let agents;

  before(async () => {
    server = await startDevServer();
    agents = await Agents.beside(server);
  });
  after(async () => {
    await agents?.stop();
    await server?.stop();
  });

  const READ = '{{ with secret "kv2/app" }}{{ .Data.data.pw }}{{ end }}';
  const tokenOf = async (more = {}) =>
    (await agents.api('POST', 'auth/token/create', { policies: ['app'], ...more })).auth.client_token;
  const run = (...args) =>
    spawnSync(coffer, args, {
      cwd: agents.at(''),
      env: { ...cleanEnvironment(), HOME: agents.at(''), VAULT_ADDR: server.url, VAULT_TOKEN: server.token },
      encoding: 'utf8',
    });

  it('keeps the bytes of a template, reads decimal modes, and has a cache without a listener', async () => {
    const source = agents.write(
      'latin1.tpl',
      Buffer.from(`caf\xe9=${READ}\r\n{{ spew_dump 7 }}{{ sprig_snakecase "dbName" }}`, 'latin1'),
    );
    const agent = agents.start(
      [coffer, 'agent'],
      'files',
      `exit_after_auth = true
      cache {}
      ${agents.autoAuth('files', 'mode = 416')}
      template {
        source = "${source}"
        destination = "${agents.at('latin1')}"
        perms = 384
        command = "sleep 0.1; echo done > ${agents.at('command')}"
        command_timeout = "0s"
      }`,
    );
    await agents.until(agent, 'its end', () => !agent.alive);
    assert.equal(await agent.end(), 0, agent.log);
    assert.equal(agents.read('latin1', 'latin1'), 'caf\xe9=one\r\ndb_name');
    assert.deepEqual(
      ['files.token', 'latin1'].map((name) => statSync(agents.at(name)).mode & 0o777),
      [0o640, 0o600],
    );
    assert.equal(agents.read('command'), 'done\n');
    assert.match(agent.log, /^\(int\) 7$/m);
  });

  it('fails each run with exit_after_auth until the command has succeeded, and then does not repeat it', async () => {
    const command = `echo run >> ${agents.at('runs')}; test -e ${agents.at('repaired')}`;
    const config = `exit_after_auth = true
      ${agents.autoAuth('once')}
      template { contents = "a" destination = "${agents.at('a')}" command = "${command}" }
      template { contents = "b" destination = "${agents.at('b')}" command = "${command}" }`;
    async function runOnce() {
      const agent = agents.start([coffer, 'agent'], 'once', config);
      await agents.until(agent, 'its end', () => !agent.alive);
      return agent.end();
    }
    assert.deepEqual([await runOnce(), await runOnce()], [1, 1]);
    agents.write('repaired', '');
    assert.deepEqual([await runOnce(), await runOnce()], [0, 0]);
    assert.equal(agents.read('runs'), 'run\n'.repeat(3));
    assert.ok(!existsSync(agents.at('.b.coffer-command')));
  });

  it('keeps a file and starts no program while a key is missing, and fails if it is stopped early', async () => {
    const contents = JSON.stringify(READ.replace('.pw', '.removed'));
    const file = `exit_after_auth = true
      template { contents = ${contents} destination = "${agents.write('good', 'old')}" }`;
    const variable = `env_template "PW" { contents = ${contents} }
      exec { command = ["touch", "${agents.at('started')}"] }`;
    for (const [name, config, code] of [
      ['file', file, 1],
      ['variable', variable, 0],
    ]) {
      const agent = agents.start([coffer, 'agent'], name, `${agents.autoAuth(name)}\n${config}`);
      await agents.until(agent, 'the failure', () => /has no key \W+removed/.test(agent.log));
      assert.equal(await agent.end('SIGTERM'), code);
    }
    assert.deepEqual([agents.read('good'), agents.read('started')], ['old', undefined]);
  });

  it('kills a command after command_timeout, and goes on after a template with error_fatal = false', async () => {
    const agent = agents.start(
      [coffer, 'agent'],
      'failing',
      `${agents.autoAuth('failing')}
      template_config { exit_on_retry_failure = true }
      template { contents = "{{ sprig_fail \\"no\\" }}" destination = "${agents.at('never')}" error_fatal = false }
      template { contents = "a" destination = "${agents.at('slow')}" command = "sleep 600" command_timeout = "200ms" }`,
    );
    await agents.until(agent, 'both failures', () => /failed to render a template[^]*SIGKILL/.test(agent.log));
    assert.equal(await agent.end(), 0);
  });

  it('applies the umask to a sink, and not to a template', async () => {
    const config = `exit_after_auth = true\n${agents.autoAuth('masked')}
      template { contents = "a" destination = "${agents.at('masked.out')}" perms = "0644" }`;
    const agent = agents.start(['sh', '-c', 'umask 077; exec "$@"', 'sh', coffer, 'agent'], 'masked', config);
    await agents.until(agent, 'its end', () => !agent.alive);
    const modes = ['masked.token', 'masked.out'].map((name) => statSync(agents.at(name)).mode & 0o777);
    assert.deepEqual(modes, [0o600, 0o644]);
  });

  describe('the static secret cache', () => {
    let proxy;
    const reads = (path, token, text) =>
      agents.until(proxy, `${path}: ${text}`, async () => (await readThrough(proxy, path, token)) === text);

    before(async () => {
      const cache = 'cache { cache_static_secrets = true disable_caching_dynamic_secrets = true }';
      proxy = await agents.listening([coffer, 'proxy'], 'static', `${cache}\napi_proxy { use_auto_auth_token = true }`);
    });

    it('follows writes and each kind of deletion', async () => {
      const token = await tokenOf();
      for (const [method, part, body] of [
        ['DELETE', 'data'],
        ['DELETE', 'metadata'],
        ['POST', 'delete', { versions: [2] }],
        ['POST', 'destroy', { versions: [2] }],
      ]) {
        const path = `kv2/data/by-${part}`;
        for (const pw of ['one', 'two']) {
          await agents.api('POST', path, { data: { pw } });
          await reads(path, token, `HIT ${pw}`);
        }
        await agents.api(method, `kv2/${part}/by-${part}`, body);
        await reads(path, token, 'MISS 404');
      }
    });

    it('gives a cached secret to no token that may not read it', async () => {
      await agents.api('POST', 'kv1/a', { pw: 'one' });
      const token = await tokenOf();
      await reads('kv1/a', token, 'HIT one');
      assert.equal(await readThrough(proxy, 'kv1/a', await tokenOf({ policies: ['default'] })), 'MISS 403');
      assert.equal(await readThrough(proxy, 'kv1/a', 'no-token'), 'MISS 403');
      for (const uses of [1, 2, 3]) {
        const limited = await tokenOf({ num_uses: uses });
        for (let use = 0; use < uses; use++) assert.match(await readThrough(proxy, 'kv1/a', limited), /^MISS/);
        assert.equal(await readThrough(proxy, 'kv1/a', limited), 'MISS 403');
      }
      await call(proxy.url, 'POST', 'auth/token/revoke-self', { token });
      assert.equal(await readThrough(proxy, 'kv1/a', token), 'MISS 403');
    });

    it('caches no tokens where dynamic secrets are left out', async () => {
      const create = async () =>
        (await call(proxy.url, 'POST', 'auth/token/create', { body: {} })).body.auth.client_token;
      assert.notEqual(await create(), await create());
    });

    it('goes on after the auto-auth token is revoked', async () => {
      const first = agents.read('static.token');
      await agents.api('POST', 'kv1/b', { pw: 'one' });
      await reads('kv1/b', undefined, 'HIT one');
      await agents.api('POST', 'auth/token/revoke', { token: first });
      await agents.api('POST', 'kv1/b', { pw: 'two' });
      await reads('kv1/b', undefined, 'HIT two');
      assert.notEqual(agents.read('static.token'), first);
    });

    it('takes access away at the refresh after a revocation or a change of the policy', async () => {
      const cache = 'cache { cache_static_secrets = true static_secret_token_capability_refresh_interval = "200ms" }';
      proxy = await agents.listening([coffer, 'proxy'], 'refreshing', cache);
      await agents.api('POST', 'sys/policies/acl/narrow', { policy: 'path "kv2/*" { capabilities = ["read"] }' });
      const tokens = [await tokenOf(), await tokenOf({ policies: ['narrow'] })];
      for (const token of tokens) await reads('kv2/data/app', token, 'HIT one');
      await agents.api('POST', 'auth/token/revoke', { token: tokens[0] });
      await agents.api('DELETE', 'sys/policies/acl/narrow');
      for (const token of tokens) await reads('kv2/data/app', token, 'MISS 403');
    });

    it('takes access away where a policy keeps "read" and restricts the request', async () => {
      const write = (rule) =>
        agents.api('POST', 'sys/policies/acl/narrow', { policy: `path "kv2/*" { capabilities = ["read"]\n${rule} }` });
      for (const rule of ['min_wrapping_ttl = "1s"', 'denied_parameters = { "version" = [] }']) {
        await write('');
        const token = await tokenOf({ policies: ['narrow'] });
        await reads('kv2/data/app?version=1', token, 'HIT one');
        await write(rule);
        await reads('kv2/data/app?version=1', token, 'MISS 403');
      }
    });
  });

  it('puts the configured namespace before that of a request, and caches secrets below it', async () => {
    await agents.api('POST', 'sys/namespaces/top', {});
    await agents.api('POST', 'top/sys/namespaces/team', {});
    const top = await Agents.beside({ url: server.url, token: server.token, namespace: 'top' });
    try {
      await top.api('POST', 'sys/policies/acl/app', {
        policy: 'path "*" { capabilities = ["read", "update", "subscribe"] subscribe_event_types = ["*"] }',
      });
      await top.api('POST', 'kv1/where', { pw: 'top' });
      await top.api('POST', 'team/sys/mounts/kv1', { type: 'kv' });
      const config =
        'cache { cache_static_secrets = true }\napi_proxy { use_auto_auth_token = true prepend_configured_namespace = true }';
      const proxy = await top.listening([coffer, 'proxy'], 'below', config, 'namespace = "top"');
      const read = (namespace) => readThrough(proxy, 'kv1/where', undefined, { 'x-vault-namespace': namespace });
      await top.until(proxy, 'its own namespace', async () => (await read('')) === 'HIT top');
      for (const pw of ['one', 'two']) {
        await top.api('POST', 'team/kv1/where', { pw });
        await top.until(proxy, 'one below it', async () => (await read('team')) === `HIT ${pw}`);
      }
      assert.match(await read('..'), / 400$/);
    } finally {
      await top.stop();
    }
  });

  describe('generate-config', () => {
    const generate = (folder) =>
      run('agent', 'generate-config', '-type=env-template', `-path=kv2/${folder}/*`, `${folder}.hcl`);
    const put = (folder, name, data) => agents.api('POST', `kv2/data/${folder}/${encodeURIComponent(name)}`, { data });

    it("keeps a secret's name as text, and the agent appends the program's output to a file", async () => {
      await put('names', 'db" }}{{ plugin "touch" "ran" }}{{ end }}{{ with secret "x', { v: 'one' });
      await put('names', 'a\\b${c}', { 'v" }}': 'two' });
      await put('names', 'x?y=1% ', { v: 'three' });
      assert.equal(generate('names').status, 0);
      agents.write('.vault-token', server.token);
      const config = agents.read('names.hcl').replace(/^exec \{/m, 'exec {\n child_process_stdout = "names.out"');
      assert.equal(run('agent', `-config=${agents.write('names.hcl', config)}`).status, 0);
      assert.match(agents.read('names.out'), /^DB_PLUGIN_TOUCH_RAN_END_WITH_SECRET_X_V=one$/m);
      assert.match(agents.read('names.out'), /^A_B_C_V=two$/m);
      assert.match(agents.read('names.out'), /^X_Y_1_V=three$/m);
      assert.equal(agents.read('ran'), undefined);
    });

    it('rejects two names for one variable, and writes nothing', async () => {
      for (const name of ['a-b', 'a_b']) await put('twice', name, { v: 'x' });
      const { status, stderr } = generate('twice');
      assert.match(stderr, /a-b" and .*a_b" would both set the variable A_B_V/);
      assert.deepEqual([status, agents.read('twice.hcl')], [2, undefined]);
    });
  });
});
