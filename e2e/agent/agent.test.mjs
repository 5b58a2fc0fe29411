/** The agent beside real servers: secrets change, tokens are revoked, servers are killed and come back. */
import assert from 'node:assert/strict';
import { createDecipheriv, createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, ServerProcess, call } from '../harness/cluster.mjs';
import { Hopeless, coffer, eventually, freePort, pause } from '../harness/program.mjs';

describe('the agent', () => {
  let cluster;
  let node;
  let folder;
  const agents = [];

  const api = async (method, path, body) => {
    const answer = await call(node.url, method, path, { token: cluster.token, body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body?.data;
  };
  const at = (name) => join(folder, name);
  const read = (name) => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : undefined);

  /** Waits for the text of a file; an agent that ended will not write it. */
  const becomes = (name, expected, agent) =>
    eventually(`${name} is ${JSON.stringify(expected)}`, async () => {
      if (agent && !agent.alive) throw new Hopeless(`the agent ended: ${agent.log.slice(-2000)}`);
      const text = read(name);
      if (text !== expected) throw new Error(`it is ${JSON.stringify(text)}; ${agent?.log.slice(-1500)}`);
      return true;
    });

  /** Credentials of a role whose tokens live as long as it says. */
  async function credentials(name, role = {}) {
    await api('POST', `auth/approle/role/${name}`, { token_policies: 'app', token_ttl: '1h', ...role });
    writeFileSync(at(`${name}.role`), (await api('GET', `auth/approle/role/${name}/role-id`)).role_id);
    writeFileSync(at(`${name}.secret`), (await api('POST', `auth/approle/role/${name}/secret-id`)).secret_id);
    return `method "approle" {
      min_backoff = "1s"
      max_backoff = "1s"
      config = { role_id_file_path = "${at(`${name}.role`)}", secret_id_file_path = "${at(`${name}.secret`)}" }
    }`;
  }

  /** Starts `coffer agent` with a configuration. */
  function start(name, config, kind = 'agent') {
    const server = /^vault /.test(config) ? '' : `vault { address = "${node.url}" }\n`;
    writeFileSync(at(`${name}.hcl`), server + config);
    const agent = new ServerProcess([coffer, kind, `-config=${at(`${name}.hcl`)}`], at(`${name}.log`));
    agents.push(agent);
    return agent;
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-agent-'));
    cluster = await Cluster.start({ nodes: 1 });
    [node] = cluster.nodes;
    await api('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
    await api('POST', 'sys/auth/approle', { type: 'approle' });
    await api('POST', 'sys/policies/acl/app', {
      policy:
        'path "secret/*" { capabilities = ["read", "list"] }\npath "pki/issue/*" { capabilities = ["update"] }\npath "auth/token/create" { capabilities = ["update"] }',
    });
    await api('POST', 'secret/data/app', { data: { key: 'one' } });
  });

  after(async () => {
    await Promise.all(agents.map((agent) => agent.end()));
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('ends where one of its sockets cannot be opened, though another listens', async () => {
    const agent = start(
      'nowhere',
      `auto_auth { ${await credentials('nowhere')} }
      listener "tcp" {
        address = "127.0.0.1:${await freePort()}"
        tls_disable = true
      }
      workload_api {
        address = "${at('none/workload.sock')}"
        spiffe_id = "spiffe://example.org/app"
        jwt_role = "spiffe/role/app"
      }`,
    );
    await eventually('the agent ends', async () => !agent.alive, 30_000);
    assert.match(agent.log, /Error starting the agent/);
  });

  it('keeps a file up to date while secrets change, tokens are revoked and the server is killed', async () => {
    writeFileSync(at('app.tpl'), '{{ with secret "secret/app" }}key={{ .Data.data.key }}{{ end }}\n');
    const agent = start(
      'long',
      `pid_file = "${at('pid')}"
       auto_auth { ${await credentials('long')}\n sink "file" { config = { path = "${at('token')}" } } }
       template_config { static_secret_render_interval = "1s" }
       template {
         source = "${at('app.tpl')}"
         destination = "${at('made/app.conf')}"
         perms = 0640
         command = "cat ${at('made/app.conf')} >> ${at('commands')}"
       }`,
    );
    await becomes('made/app.conf', 'key=one\n', agent);
    assert.equal(statSync(at('made/app.conf')).mode & 0o777, 0o640);
    assert.equal(read('pid'), `${agent.pid}\n`);

    await api('POST', 'secret/data/app', { data: { key: 'two' } });
    await becomes('made/app.conf', 'key=two\n', agent);
    await becomes('commands', 'key=one\nkey=two\n', agent);

    const first = read('token');
    assert.equal((await call(node.url, 'GET', 'auth/token/lookup-self', { token: first })).status, 200);
    await api('POST', 'auth/token/revoke', { token: first });
    await eventually('another token', async () => read('token') !== first);
    await api('POST', 'secret/data/app', { data: { key: 'three' } });
    await becomes('made/app.conf', 'key=three\n', agent);

    await cluster.kill(node);
    await eventually('the agent saw it', async () => /failed to fetch a secret; retrying/.test(agent.log));
    assert.equal(read('made/app.conf'), 'key=three\n');
    await cluster.restart(node);
    await cluster.ready();
    await api('POST', 'secret/data/app', { data: { key: 'four' } });
    await becomes('made/app.conf', 'key=four\n', agent);

    // a mistake names its place, and leaves the file and the template of before
    writeFileSync(at('app.tpl'), 'x\n{{ with secret "secret/app" }}{{ .Data.data.key | nope }}{{ end }}\n');
    agent.signal('SIGHUP');
    await eventually('the mistake is told', async () => /app\.tpl:2:51: function .*nope.* not defined/.test(agent.log));
    await api('POST', 'secret/data/app', { data: { key: 'five' } });
    await becomes('made/app.conf', 'key=five\n', agent);
    writeFileSync(at('app.tpl'), '{{ with secret "secret/app" }}new={{ .Data.data.key }}{{ end }}\n');
    agent.signal('SIGHUP');
    await becomes('made/app.conf', 'new=five\n', agent);

    await api('DELETE', 'secret/data/app');
    await eventually('the agent misses it', async () => /no secret exists at secret\/data\/app/.test(agent.log));
    assert.equal(read('made/app.conf'), 'new=five\n');
    await api('POST', 'secret/data/app', { data: { key: 'six' } });
    await becomes('made/app.conf', 'new=six\n', agent);

    assert.equal(await agent.end('SIGTERM'), 0);
    assert.equal(read('pid'), undefined);
    assert.deepEqual(readdirSync(at('made')), ['app.conf']);
    assert.doesNotMatch(agent.log, /key=|hvs\./, 'no secret in the log');
  });

  it('never shows half a file, however often it is killed', async () => {
    writeFileSync(at('root'), cluster.token);
    const config = `
      exit_after_auth = true
      auto_auth { method "token_file" { config = { token_file_path = "${at('root')}" } } sink "file" { config = { path = "${at('big.token')}" } } }
      template {
        contents = "{{ with secret \\"secret/big\\" }}{{ range loop 20000 }}{{ with secret \\"secret/big\\" }}{{ .Data.data.letter }}{{ end }}{{ end }}{{ end }}"
        destination = "${at('big/file')}"
      }`;
    const seen = new Set();
    let isOver = false;
    const reader = (async () => {
      while (!isOver) {
        const text = read('big/file');
        if (text !== undefined) seen.add(`${text.length} ${[...new Set(text)].join('')}`);
        await new Promise((resolve) => setImmediate(resolve));
      }
    })();
    for (const letter of 'abcdefgh') {
      await api('POST', 'secret/data/big', { data: { letter } });
      const agent = start('big', config);
      await pause(300 + 60 * seen.size);
      await agent.end('SIGKILL');
    }
    const last = start('big', config);
    await eventually('it ended', async () => !last.alive);
    assert.equal(await last.end(), 0, last.log);
    await eventually('the reader saw the last one', async () => [...seen].at(-1)?.endsWith(' h'));
    isOver = true;
    await reader;
    for (const one of seen) assert.match(one, /^20000 [a-h]$/);
    assert.deepEqual(readdirSync(at('big')), ['file']);
  });

  it('gives secrets to a program by its environment, and ends as the program does', async () => {
    await api('POST', 'secret/data/env', { data: { password: 'first $HOME' } });
    const agent = start(
      'exec',
      `auto_auth { ${await credentials('exec')} }
       template_config { static_secret_render_interval = "1s" }
       env_template "PASSWORD" { contents = "{{ with secret \\"secret/env\\" }}{{ .Data.data.password }}{{ end }}" }
       exec { command = ["/bin/sh", "-c", "printf '%s\\n' \\"$PASSWORD\\" >> ${at('passwords')}; [ \\"$PASSWORD\\" != last ] || exit 7; while :; do sleep 0.1; done"] }`,
    );
    await becomes('passwords', 'first $HOME\n', agent);
    await api('POST', 'secret/data/env', { data: { password: 'last' } });
    await eventually('the program ended', async () => !agent.alive);
    assert.equal(await agent.end(), 7);
    assert.equal(read('passwords'), 'first $HOME\nlast\n');
  });

  it('writes a token that is wrapped and encrypted, and ends', async () => {
    for (const name of ['a', 'b']) await api('POST', `secret/data/names/${name}`, { data: {} });
    const { publicKey, privateKey } = generateKeyPairSync('x25519');
    const own = publicKey.export({ format: 'der', type: 'spki' }).subarray(-32);
    writeFileSync(at('key.json'), JSON.stringify({ curve25519_public_key: own.toString('base64') }));
    const agent = start(
      'once',
      `exit_after_auth = true
       auto_auth { ${await credentials('once')}
         sink "file" {
           wrap_ttl = "5m"
           dh_type = "curve25519"
           dh_path = "${at('key.json')}"
           derive_key = true
           aad = "app"
           config = { path = "${at('sealed')}", mode = 0600 }
         } }
       template { contents = "{{ range secrets \\"secret/names\\" }}{{ . }},{{ end }}" destination = "${at('names')}" }`,
    );
    await eventually('it ended', async () => !agent.alive);
    assert.equal(await agent.end(), 0, agent.log);
    assert.equal(read('names'), 'a,b,');
    const sealed = JSON.parse(read('sealed'));
    const other = Buffer.from(sealed.curve25519_public_key, 'base64');
    const prefix = Buffer.from('302a300506032b656e032100', 'hex');
    const shared = diffieHellman({
      privateKey,
      publicKey: createPublicKey({ key: Buffer.concat([prefix, other]), format: 'der', type: 'spki' }),
    });
    const [salt, info] = [own, other].sort(Buffer.compare);
    const payload = Buffer.from(sealed.encrypted_payload, 'base64');
    const cipher = createDecipheriv(
      'aes-256-gcm',
      Buffer.from(hkdfSync('sha256', shared, salt, info, 32)),
      Buffer.from(sealed.nonce, 'base64'),
    );
    cipher.setAAD(Buffer.from('app')).setAuthTag(payload.subarray(-16));
    const wrap = JSON.parse(Buffer.concat([cipher.update(payload.subarray(0, -16)), cipher.final()]).toString());
    const { body } = await call(node.url, 'PUT', 'sys/wrapping/unwrap', { token: wrap.token });
    assert.equal((await call(node.url, 'GET', 'auth/token/lookup-self', { token: body.data.token })).status, 200);
  });

  it('renews a certificate before its end, and takes the one that is there after a start', async () => {
    await api('POST', 'sys/mounts/pki', { type: 'pki' });
    await api('POST', 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
    await api('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec', max_ttl: '1h' });
    const config = `exit_after_auth = true
      auto_auth { ${await credentials('pki')}\n sink "file" { config = { path = "${at('pki.token')}" } } }
      template {
        contents = "{{ with pkiCert \\"pki/issue/web\\" \\"common_name=a.test\\" }}{{ .Data.Cert }}{{ .Key }}{{ .CA }}{{ end }}"
        destination = "${at('web.pem')}"
      }`;
    const first = start('pki', config);
    await eventually('it ended', async () => !first.alive);
    const pem = read('web.pem');
    assert.equal(pem?.match(/BEGIN/g).length, 3, first.log);
    // the SecretID was removed when it was read
    await credentials('pki');
    const second = start('pki', config);
    await eventually('it ended', async () => !second.alive);
    assert.equal(read('web.pem'), pem);
  });

  it('passes on requests with its token, and keeps answers that have leases', async () => {
    const port = await freePort();
    const socket = at('proxy.sock');
    const agent = start(
      'proxy',
      `auto_auth { ${await credentials('proxy')} }
       api_proxy { use_auto_auth_token = true }
       cache {}
       listener "tcp" { address = "127.0.0.1:${port}" tls_disable = true require_request_header = true }
       listener "unix" { address = "${socket}" tls_disable = true }`,
      'proxy',
    );
    const headers = { 'X-Vault-Request': 'true' };
    const ask = (method, path, body) => call(`http://127.0.0.1:${port}`, method, path, { body, headers });
    await eventually('an answer', async () => (await ask('GET', 'secret/data/env')).status === 200);
    assert.equal((await call(`http://127.0.0.1:${port}`, 'GET', 'secret/data/env')).status, 412);

    const made = await ask('POST', 'auth/token/create', { policies: ['app'] });
    assert.equal(made.headers.get('x-cache'), 'MISS');
    const again = await ask('POST', 'auth/token/create', { policies: ['app'] });
    assert.equal(again.headers.get('x-cache'), 'HIT');
    assert.equal(again.body.auth.client_token, made.body.auth.client_token);
    const cleared = await fetch(`http://127.0.0.1:${port}/agent/v1/cache-clear`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ type: 'token', value: made.body.auth.client_token }),
    });
    assert.equal(cleared.status, 200);
    assert.equal((await ask('POST', 'auth/token/create', { policies: ['app'] })).headers.get('x-cache'), 'MISS');

    assert.equal(statSync(socket).mode & 0o777, 0o600);
    const status = await new Promise((resolve, reject) => {
      request({ socketPath: socket, path: '/v1/secret/data/env' }, (answer) => resolve(answer.resume().statusCode))
        .on('error', reject)
        .end();
    });
    assert.equal(status, 200);
    await cluster.kill(node);
    assert.equal((await ask('GET', 'secret/data/env')).status, 502);
    await cluster.restart(node);
    await cluster.ready();
    await eventually('it answers again', async () => (await ask('GET', 'secret/data/env')).status === 200);
    assert.equal(await agent.end('SIGINT'), 0);
  });

  it('leaves its token and its leases to the next agent of the pod', async () => {
    const port = await freePort();
    writeFileSync(at('account'), 'token of a service account');
    const config = async (persist = '') => `
      auto_auth { ${await credentials('pod')} }
      cache {
        use_auto_auth_token = true
        persist "kubernetes" {
          path = "${at('cache')}"
          keep_after_import = true
          service_account_token_file = "${at('account')}"
          ${persist}
        }
      }
      listener "tcp" { address = "127.0.0.1:${port}" tls_disable = true }`;
    const create = () => call(`http://127.0.0.1:${port}`, 'POST', 'auth/token/create', { body: { policies: ['app'] } });
    const first = start('pod', await config());
    const given = async () => {
      const answer = await create();
      return answer.status === 200 && answer;
    };
    const made = await eventually('a token', given);
    assert.equal(await first.end(), 0);
    assert.equal(statSync(at('cache/agent-cache.json')).mode & 0o777, 0o600);

    const second = start('pod', await config());
    const again = await eventually('the same token', given);
    assert.equal(again.headers.get('x-cache'), 'HIT');
    assert.equal(again.body.auth.client_token, made.body.auth.client_token);
    await second.end();
    assert.equal(second.log.match(/logging in/g).length, 1, second.log);

    writeFileSync(at('account'), 'another');
    const third = start('pod', await config('exit_on_err = true'));
    assert.equal(await eventually('it ended', async () => !third.alive && third.end()), 1);
    assert.match(third.log, /agent-cache.json is damaged, or was written with the token of another service account/);
  });

  it('gives up on a secret that is not there where it is told to', async () => {
    const agent = start(
      'giving-up',
      `vault { address = "${node.url}" retry { num_retries = 1 } }
       auto_auth { ${await credentials('giving-up')} }
       template_config { exit_on_retry_failure = true }
       template { contents = "{{ with secret \\"secret/none\\" }}{{ end }}" destination = "${at('none')}" }`,
    );
    await eventually('it ended', async () => !agent.alive);
    assert.equal(await agent.end(), 1);
    assert.match(agent.log, /no secret exists at secret\/data\/none/);
    assert.equal(read('none'), undefined);
  });

  for (const [what, config, expected] of [
    [
      'a template',
      'auto_auth { METHOD }\ntemplate { contents = "{{ if }}" destination = "x" }',
      /:1:7: missing value for if/,
    ],
    [
      'a file',
      'auto_auth { METHOD }\ntemplate { source = "/none.tpl" destination = "x" }',
      /none\.tpl: cannot be read: no such file or directory/,
    ],
    ['a method', 'auto_auth { method "magic" {} }', /:2:13: method "magic": expected one of approle,/],
    ['a stanza', 'auto_auth { METHOD\n sink "file" {} }', /:\d+:\d+: sink: expected config/],
    [
      'a folder',
      'auto_auth { METHOD\n sink "file" { config { path = "/no/t" } } }',
      /sink \/no\/t: expected a writable directory/,
    ],
    ['a port', 'listener "tcp" { address = "PORT" tls_disable = true }', /EADDRINUSE/],
  ]) {
    it(`ends with 1 and says why: ${what}`, async () => {
      mkdirSync(at('bad'), { recursive: true });
      const method = await credentials('bad');
      const text = config.replace('METHOD', () => method).replace('PORT', new URL(node.url).host);
      const agent = start('bad', text);
      await eventually('it ended', async () => !agent.alive);
      assert.equal(await agent.end(), 1);
      assert.match(agent.log, expected);
    });
  }
});
