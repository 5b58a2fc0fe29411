/** Vault's agent and proxy beside a Coffer cluster, and Coffer's beside Vault: each must do what the other does. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Agents, readThrough } from '../harness/agents.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { coffer, root } from '../harness/program.mjs';
import { environment, skipWithout, startVault, vault } from './programs.mjs';

const skip = skipWithout(vault);

/** Through a standby, as behind a load balancer. */
async function startCluster() {
  const cluster = await Cluster.start({ nodes: 3 });
  const health = await Promise.all(cluster.nodes.map(({ url }) => call(url, 'GET', 'sys/health')));
  const { url } = cluster.nodes.find((_node, at) => health[at].body.standby);
  return { url, token: cluster.token, stop: () => cluster.stop() };
}

const PAIRS = [
  { title: "Vault's agent and proxy beside Coffer", program: vault, startServer: startCluster },
  { title: "Coffer's agent and proxy beside Vault", program: coffer, startServer: startVault },
];

for (const { title, program, startServer } of PAIRS)
  describe(title, { skip }, () => {
    let server;
    let agents;

    before(async () => {
      server = await startServer();
      agents = await Agents.beside(server, environment({ TZ: 'UTC', FOO: 'bar' }));
    });
    after(async () => {
      await agents?.stop();
      await server?.stop();
    });

    it('the agent renders templates, follows changes, and logs in again after its token is revoked', async () => {
      const source = agents.write('app.tpl', '{{ with secret "kv2/app" }}{{ .Data.data.pw }}{{ end }}');
      const agent = agents.start(
        [program, 'agent'],
        'templates',
        `${agents.autoAuth('templates')}
        template_config { static_secret_render_interval = "1s" }
        template { source = "${source}" destination = "${agents.at('app.conf')}" }`,
      );
      const rendered = (text) => agents.until(agent, `the file has ${text}`, () => agents.read('app.conf') === text);
      await rendered('one');
      await agents.api('POST', 'kv2/data/app', { data: { pw: 'two' } });
      await rendered('two');

      const first = await agents.until(agent, 'a token', () => agents.read('templates.token'));
      await agents.api('POST', 'auth/token/revoke', { token: first });
      await agents.api('POST', 'kv2/data/app', { data: { pw: 'three' } });
      await rendered('three');
      await agents.until(agent, 'another token', () => agents.read('templates.token') !== first);
      await agent.end();
    });

    for (const kind of ['agent', 'proxy'])
      it(`the ${kind} proxies requests with a valid token, and caches tokens`, async () => {
        await agents.api('POST', 'kv1/app', { pw: 'one' });
        const proxy = await agents.listening(
          [program, kind],
          kind,
          'cache {}\napi_proxy { use_auto_auth_token = true }',
        );
        const isServed = async () => (await readThrough(proxy, 'kv1/app')) === 'MISS one';
        await agents.until(proxy, 'a read with its token', isServed);
        const create = () => call(proxy.url, 'POST', 'auth/token/create', { body: { ttl: '1h' } });
        const [made, again] = [await create(), await create()];
        assert.deepEqual([made.status, again.headers.get('x-cache')], [200, 'HIT']);
        assert.equal(again.body.auth.client_token, made.body.auth.client_token);

        // Vault's agent hangs on such a request beside a Vault server, too. Its templates do lead to a login.
        if (program === vault && kind === 'agent') return;
        const first = agents.read(`${kind}.token`);
        await agents.api('POST', 'auth/token/revoke', { token: first });
        await agents.until(proxy, 'a read with another token', isServed);
        await agents.until(proxy, 'that token in the sink', () => agents.read(`${kind}.token`) !== first);
        await proxy.end();
      });

    const STATIC = 'cache { cache_static_secrets = true }\napi_proxy { use_auto_auth_token = true }';

    if (program === coffer) {
      it('the proxy caches no static secret, since this Vault sends no events', async () => {
        await agents.api('POST', 'kv1/static', { pw: 'one' });
        const proxy = await agents.listening([program, 'proxy'], 'static', STATIC);
        await agents.until(proxy, 'a warning', () => proxy.log.includes('static secrets are not cached'));
        assert.equal(await readThrough(proxy, 'kv1/static'), 'MISS one');
        assert.equal(await readThrough(proxy, 'kv1/static'), 'MISS one');
      });
      return;
    }

    it('the proxy caches static secrets, and updates them by events', async () => {
      const proxy = await agents.listening([program, 'proxy'], 'static', STATIC);
      const stranger = (await agents.api('POST', 'auth/token/create', { policies: ['default'] })).auth.client_token;
      for (const [path, bodyOf] of [
        ['kv1/static', (pw) => ({ pw })],
        ['kv2/data/static', (pw) => ({ data: { pw } })],
      ]) {
        const reads = (text) =>
          agents.until(proxy, `${path}: ${text}`, async () => (await readThrough(proxy, path)).endsWith(text));
        await agents.api('POST', path, bodyOf('one'));
        await reads('HIT one');
        assert.match(await readThrough(proxy, path, stranger), / 403$/);
        await agents.api('POST', path, bodyOf('two'));
        await reads('HIT two');
        await agents.api('DELETE', path);
        await reads(' 404');
      }
    });

    it("the agent renders what Coffer's template functions are tested against", async () => {
      const vectors = ['functions.json', 'vault-functions.json']
        .flatMap((name) => JSON.parse(readFileSync(join(root, 'libs/clients/agent/testdata', name), 'utf8')))
        .filter(({ text }) => text);
      const templates = vectors.map(
        ({ template }, at) =>
          `template { source = "${agents.write(`${at}.tpl`, template)}" destination = "${agents.at(`${at}.out`)}"
            error_on_missing_key = false }`,
      );
      const agent = agents.start(
        [program, 'agent'],
        'functions',
        `exit_after_auth = true\n${agents.autoAuth('functions')}\n${templates.join('\n')}`,
      );
      await agents.until(agent, 'its end', () => !agent.alive);
      assert.deepEqual(
        vectors.map(({ template }, at) => ({ template, text: agents.read(`${at}.out`, 'base64') })),
        vectors,
      );
    });
  });
