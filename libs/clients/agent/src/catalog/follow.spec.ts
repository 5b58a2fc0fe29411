import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { until } from '@coffer/testing';
import { TestAuthority, consulProgram, runConsul } from '@coffer/testing/databases';
import type { RunningConsul } from '@coffer/testing/databases';
import { USUAL_SETTINGS } from '../config/read-templates.ts';
import { AgentTemplate } from '../templates/agent-template.ts';
import { TemplateRunner } from '../templates/template-runner.ts';
import { TestServer } from '../test-server.fixture.ts';
import type { AgentWorld } from '../world.ts';

const coffer = new TestServer();
const runners: TemplateRunner[] = [];
beforeAll(() => coffer.open());
afterEach(() => runners.splice(0).forEach((runner) => runner.stop()));
afterAll(() => coffer.close());

/** Runs a template. `told` has what the runner says of failures. */
function running(contents: string, env: AgentWorld['env']) {
  const world = { ...coffer.world(), env };
  const [texts, told]: [string[], string[]] = [[], []];
  const runner = new TemplateRunner({ ...USUAL_SETTINGS, retriesMax: 0, exitsOnRetryFailure: true }, world, {
    refused: () => told.push('refused'),
    allDone: () => undefined,
    gaveUp: ({ message }) => told.push(message),
  });
  const source = { contents, failsOnMissingKey: false, denied: [] };
  const template = new AgentTemplate(source, { destination: '/a', renewalThreshold: 0.9 }, world);
  const take = (text: string): Promise<boolean> => Promise.resolve(texts.push(text) > 0);
  runner.use([{ name: 'a', template, waitSeconds: 0, waitSecondsMax: 0, take }]);
  runner.useToken('of-coffer');
  runners.push(runner);
  return { runner, texts, told };
}

describe('a blocking query', () => {
  const held: { request: IncomingMessage; response: ServerResponse }[] = [];
  const server = createServer((request, response) => held.push({ request, response }));
  let env: AgentWorld['env'];
  beforeAll(async () => {
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    env = { NOMAD_ADDR: `http://${address}`, NOMAD_TOKEN: 'of-nomad', NOMAD_NAMESPACE: 'n', VAULT_TOKEN: 'of-coffer' };
  });
  beforeEach(() => void held.splice(0));
  afterAll(() => void server.close().closeAllConnections());

  async function answer(status: number, index: number | undefined, body: object): Promise<IncomingMessage | undefined> {
    await until(() => held.length > 0);
    const one = held.shift();
    one?.response.writeHead(status, index ? { 'X-Nomad-Index': index } : {}).end(JSON.stringify(body));
    return one?.request;
  }

  it("waits for a variable, outlasts Coffer's token, never shows it, and ends with the agent", async () => {
    const { runner, texts } = running('{{ with nomadVar "a/b" }}{{ .k }} {{ .Keys }} {{ toJSON . }}{{ end }}', env);
    const first = await answer(404, 5, {});
    expect(first?.url).toBe('/v1/var/a/b?namespace=n');
    expect(first?.headers['x-nomad-token']).toBe('of-nomad');
    expect(String(first?.rawHeaders)).not.toContain('of-coffer');
    await until(() => held.length > 0);
    runner.useToken('another');
    expect((await answer(200, 6, { Items: { k: 'v' } }))?.url).toBe('/v1/var/a/b?namespace=n&index=5&wait=60s');
    await until(() => held.length > 0);
    expect(texts).toEqual(['v [k] {"k":"v"}']);
    runner.stop();
    await until(() => held[0]?.request.socket.destroyed === true);
  });

  it.each([403, 404])('takes a bare %d neither for an empty list nor for a refusal by Coffer', async (status) => {
    const { texts, told } = running('{{ nomadVarList }}', env);
    await answer(status, undefined, {});
    await until(() => told.length > 0);
    expect({ texts, told }).toEqual({ texts: [], told: [`Nomad responded with ${String(status)}: {}`] });
  });
});

(consulProgram() ? describe : describe.skip)('a real Consul, with TLS and tokens', () => {
  let authority: TestAuthority;
  let consul: RunningConsul;
  let env: AgentWorld['env'];
  async function change(path: string, body: string | object, method = 'PUT'): Promise<void> {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const answer = await fetch(`${consul.plainUrl}/v1/${path}`, {
      method,
      body: text,
      headers: { 'X-Consul-Token': 'boss' },
    });
    expect([answer.status, await answer.text()]).toContain(200);
  }
  const register = (Node: string, Status: string, Tags: string[]): Promise<void> =>
    change('catalog/register', {
      ...{ Node, Address: `${Node}.test`, Check: { Name: 'c', Status, ServiceID: 'web' } },
      Service: { Service: 'web', Port: 80, Tags, Meta: { v: '7' }, Connect: { Native: true } },
    });

  beforeAll(async () => {
    authority = await TestAuthority.create();
    const [tls, client] = [await authority.issue('consul'), await authority.issue('agent')];
    const acl = { enabled: true, default_policy: 'deny', tokens: { master: 'boss' } };
    consul = await runConsul({ tls, settings: { acl, node_name: 'own', connect: { enabled: true } } });
    env = {
      ...{ CONSUL_HTTP_ADDR: new URL(consul.url).host, CONSUL_HTTP_SSL: 'true', CONSUL_HTTP_TOKEN: 'boss' },
      ...{ CONSUL_CACERT: client.caFile, CONSUL_CLIENT_CERT: client.certFile, CONSUL_CLIENT_KEY: client.keyFile },
    };
    for (const key of ['app/a', 'app/b/c d', 'app/b/']) await change(`kv/${key}`, 'ä');
    await register('n2', 'passing', ['y', 'x']);
    await register('n1', 'warning', ['x']);
  });
  afterAll(async () => {
    await consul.program.remove();
    authority.remove();
  });

  it.each([
    ['{{ key "/app/a@dc1" | len }} {{ keyExists "no" }} {{ keyOrDefault "no" "b" }}', '2 false b'],
    ['{{ range safeLs "app" }}{{ .Path }},{{ end }}{{ range tree "app/" }}{{ .Key }},{{ end }}', 'app/a,a,b/c d,'],
    ['{{ (tree "app" | explode).b | len }} {{ range (safeTree "app" | byKey).b }}{{ .Key }}{{ end }}', '1 c d'],
    ['{{ datacenters true }} {{ ls "no" }} {{ range nodes }}{{ .Node }}{{ end }}', '[dc1] [] n1n2own'],
    ['{{ node.Node.Node }} {{ range (node "n2").Services }}{{ .Tags | join "+" }}{{ end }}', 'own x+y'],
    ['{{ range service "web" }}{{ .Address }}:{{ .Port }}{{ end }} {{ len (connect "web|any") }}', 'n2.test:80 2'],
    [
      '{{ range service "x.web" "any" }}{{ .Status }} {{ end }}{{ len (service "y.web|warning") }}',
      'warning passing 0',
    ],
    ['{{ range $k, $_ := service "web" | byMeta "v|int,w" }}{{ $k }}{{ end }}', '00007__no_w_'],
    ['{{ range (services | byTag).y }}{{ .Name }}{{ end }}', 'web'],
    ['{{ range caRoots }}{{ slice .RootCertPEM 5 15 }}{{ end }} {{ (caLeaf "web").Service }}', 'BEGIN CERT web'],
  ])('renders %s', async (contents, expected) => {
    const { texts } = running(contents, env);
    // A new Consul takes a moment to know itself and to have an authority.
    await until(() => texts.at(-1) === expected);
  });

  it('waits for safeLs and key, follows them, and keeps the value of a deleted key', async () => {
    const { texts } = running('{{ key "late" }} {{ len (safeLs "list") }} {{ keyExists "late" }}', env);
    await change('kv/late', '1');
    await change('kv/list/a', '');
    await until(() => texts.at(-1) === '1 1 true');
    await change('kv/late', '', 'DELETE');
    await until(() => texts.at(-1) === '1 1 false');
    await change('kv/late', '2');
    await until(() => texts.at(-1) === '2 1 true');
    expect(texts.filter((text) => !/^\d 1 /.test(text))).toEqual([]);
  });

  it('tells of a refusal', async () => {
    const { told } = running('{{ key "app/a" }}', { ...env, CONSUL_HTTP_TOKEN: 'other' });
    await until(() => told.length > 0);
    expect(told[0]).toMatch(/^Consul responded with 403: .*ACL not found/);
  });
});
