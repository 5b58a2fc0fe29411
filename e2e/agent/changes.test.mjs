/** What makes the agent ask anew, and what does not: events, SIGHUP, namespaces, programs below a shell. What it counts meanwhile. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, describe, it } from 'node:test';
import { ServerProcess, call, startDevServer } from '../harness/cluster.mjs';
import { Hopeless, coffer, eventually, freePort } from '../harness/program.mjs';
import { openWay } from '../storage/way.mjs';

const READS = 'path "secret/*" { capabilities = ["read", "list"] }';
const HEARS = `
  path "sys/events/subscribe/kv*" { capabilities = ["read"] }
  path "+/*" { capabilities = ["read", "list", "subscribe"] subscribe_event_types = ["kv*"] }`;
/** Far less than the five minutes after which a secret is asked for anyway. */
const WITHIN_MS = 60_000;

describe('the agent, while things change', () => {
  let server;
  let way;
  let agent;

  const api = async (method, path, body) => {
    const answer = await call(server.url, method, path, { token: server.token, body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  const at = (name) => join(server.folder, name);
  const read = (name) => (existsSync(at(name)) ? readFileSync(at(name), 'utf8') : undefined);
  const until = (what, isSo) =>
    eventually(
      what,
      async () => {
        if (!agent.alive) throw new Hopeless(`the agent ended: ${agent.log.slice(-2000)}`);
        assert.ok(isSo(), agent.log.slice(-1500));
        return true;
      },
      WITHIN_MS,
    );
  const becomes = (name, text) => until(`${name} is ${text}`, () => read(name) === text);
  const template = (name, contents) =>
    `template { contents = ${JSON.stringify(contents)} destination = "${at(name)}" }\n`;
  const valueOf = (path) => `{{ with secret "${path}" }}{{ (or .Data.data .Data).key }}{{ end }}`;

  /** Starts an agent whose token has these rules. */
  async function start(name, rules, config, namespace = '') {
    const within = namespace && `${namespace}/`;
    await api('POST', `${within}sys/policies/acl/${name}`, { policy: rules });
    const { auth } = await api('POST', `${within}auth/token/create`, { policies: [name], ttl: '1h' });
    writeFileSync(at('token'), auth.client_token);
    const own = namespace && `namespace = "${namespace}"`;
    writeFileSync(
      at('agent.hcl'),
      `vault { address = "http://127.0.0.1:${way.port}" }
       auto_auth { method "token_file" { ${own} config = { token_file_path = "${at('token')}" } } }
       ${config}`,
    );
    agent = new ServerProcess([coffer, 'agent', `-config=${at('agent.hcl')}`], at(`${name}.log`));
  }

  before(async () => {
    server = await startDevServer();
    way = await openWay(Number(new URL(server.url).port));
  });
  afterEach(() => agent?.end());
  after(async () => {
    way?.close();
    await server?.stop();
  });

  it('tells Prometheus and StatsD what it does, and that it is logged out', async (test) => {
    const statsd = createSocket('udp4').bind(0, '127.0.0.1');
    test.after(() => statsd.close());
    await once(statsd, 'listening');
    let datagrams = '';
    statsd.on('message', (message) => (datagrams += message));
    const url = `http://127.0.0.1:${await freePort()}`;
    await start(
      'measured',
      'path "auth/token/create" { capabilities = ["update"] }',
      `cache { use_auto_auth_token = true }
      listener "tcp" { address = "${new URL(url).host}" tls_disable = true require_request_header = true }
      telemetry { statsd_address = "127.0.0.1:${statsd.address().port}" disable_hostname = true metrics_prefix = "side" }`,
    );
    const scrape = (query, headers) => fetch(`${url}/agent/v1/metrics${query}`, { headers });
    const text = async () => (await scrape('', { accept: 'application/openmetrics-text;version=1.0.0' })).text();
    const shows = (line) => eventually(line, async () => (await text()).includes(`\nside_agent_${line}\n`));
    const through = (method, path) => fetch(`${url}/v1/${path}`, { method, headers: { 'x-vault-request': 'true' } });
    await shows('authenticated 1');
    for (const path of ['auth/token/create', 'auth/token/create', 'sys/seal']) await through('POST', path);
    for (const line of ['auth_success 1', 'cache_miss 1', 'cache_hit 1', 'proxy_success 2', 'proxy_client_error 1'])
      await shows(line);
    assert.match(await (await scrape('?format=prometheus')).text(), /^side_agent_proxy_error 0$/m);
    assert.equal((await (await scrape('')).json()).Gauges[0].Name, 'side.agent.authenticated');
    assert.equal((await scrape('?format=xml')).status, 400);
    await eventually('a datagram', () => /^side\.agent\.authenticated:[01]\|g$/m.test(datagrams));

    await through('POST', 'auth/token/revoke-self');
    await through('GET', 'secret/data/app');
    await shows('authenticated 0');
    assert.match(await text(), /^side_agent_auth_failure [1-9]/m);
    assert.doesNotMatch(agent.log, /the configuration has a key/);
  });

  it('is told of changes where its token may hear of them, and misses none while its link is cut', async () => {
    await api('POST', 'sys/mounts/plain', { type: 'kv' });
    await api('POST', 'plain/app', { key: 'one' });
    await api('POST', 'secret/data/told/app', { data: { key: 'one' } });
    const names = '{{ range secrets "secret/told" }}{{ . }},{{ end }}';
    await start('told', HEARS, template('told', `${valueOf('secret/told/app')} ${valueOf('plain/app')} ${names}`));
    await becomes('told', 'one one app,');
    await until('it listens', () => /subscribed to KV events/.test(agent.log));
    for (const [path, body, text] of [
      ['secret/data/told/app', { data: { key: 'two' } }, 'two one app,'],
      ['plain/app', { key: 'two' }, 'two two app,'],
      ['secret/data/told/more', { data: {} }, 'two two app,more,'],
    ]) {
      await api('POST', path, body);
      await becomes('told', text);
    }
    await api('DELETE', 'secret/metadata/told/more');
    await becomes('told', 'two two app,');
    way.cut();
    await api('POST', 'secret/data/told/app', { data: { key: 'three' } });
    way.mend();
    await becomes('told', 'three two app,');
  });

  it('keeps what has a lease through SIGHUP, and reads the rest anew', async () => {
    await api('POST', 'secret/data/hup', { data: { key: 'one' } });
    const leased = '{{ with secret "auth/token/create" "ttl=1h" }}{{ .Auth.Accessor }}{{ end }}';
    await start(
      'hup',
      `${READS}\npath "auth/token/create" { capabilities = ["update"] }`,
      template('hup', valueOf('secret/hup')) + template('leased', leased),
    );
    await becomes('hup', 'one');
    await until('the lease', () => read('leased'));
    const first = read('leased');
    for (const key of ['two', 'three']) {
      await api('POST', 'secret/data/hup', { data: { key } });
      agent.signal('SIGHUP');
      await becomes('hup', key);
    }
    assert.equal(read('leased'), first);
    assert.equal(agent.log.match(/cannot subscribe to KV events/g).length, 1);
    assert.doesNotMatch(agent.log, /require a restart/);
    appendFileSync(
      at('agent.hcl'),
      'listener "tcp" { tls_disable = true }\n' + template('added', valueOf('secret/hup')),
    );
    agent.signal('SIGHUP');
    await becomes('added', 'three');
    await until('it says what stays', () => /require a restart.*stanzas=listener$/m.test(agent.log));
  });

  it('reads secrets in the namespace of its method', async () => {
    await api('POST', 'sys/namespaces/team', {});
    await api('POST', 'team/sys/mounts/secret', { type: 'kv' });
    await api('POST', 'team/secret/app', { key: 'of the team' });
    await start('team', READS, template('team', valueOf('secret/app')), 'team');
    await becomes('team', 'of the team');
  });

  it('ends a program below a shell before the next one starts, and tells no secret that fits no variable', async () => {
    const put = (key) => api('POST', 'secret/data/env', { data: { key } });
    writeFileSync(
      at('app.sh'),
      `trap 'sleep 0.3; echo "end $KEY" >>runs; exit' TERM
       echo "start $KEY" >>runs
       for turn in $(seq 1200); do sleep 0.1; done`,
    );
    await put('one');
    await start(
      'exec',
      READS,
      `template_config { static_secret_render_interval = "1s" }
       env_template "KEY" { contents = ${JSON.stringify(valueOf('secret/env'))} }
       exec { command = "cd ${server.folder} && sh app.sh; true" }`,
    );
    await becomes('runs', 'start one\n');
    await put('canary\0');
    await until('it says why', () => /KEY: .*expected a value of less than 128 KiB without NUL/.test(agent.log));
    await put('two');
    await becomes('runs', 'start one\nend one\nstart two\n');
    assert.equal(await agent.end(), 0);
    assert.equal(read('runs'), 'start one\nend one\nstart two\nend two\n');
    assert.doesNotMatch(agent.log, /canary/);
  });
});
