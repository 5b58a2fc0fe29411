/** Templates that query Consul and Nomad: Vault's agent and Coffer's must render the same text. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { consulProgram, runConsul } from '../../libs/testing/dist/databases/index.js';
import { Agents } from '../harness/agents.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const TEMPLATES = [
  '{{ key "shop/name" }} {{ keyExists "shop/name" }} {{ keyExists "absent" }} {{ keyOrDefault "absent" "fallback" }}',
  '{{ range ls "shop" }}{{ .Key }}={{ .Value }};{{ end }} {{ len (safeLs "shop") }} {{ ls "absent" }}',
  '{{ range tree "shop" }}{{ .Path }}:{{ .Key }};{{ end }} {{ len (safeTree "shop") }}',
  '{{ tree "shop" | explode | toJSON }}',
  '{{ range $group, $pairs := tree "shop" | byKey }}{{ $group }}:{{ range $pairs }}{{ .Key }},{{ end }}{{ end }}',
  '{{ datacenters }} {{ datacenters true }}',
  '{{ range nodes }}{{ .Node }}@{{ .Address }};{{ end }}',
  '{{ with node "east" }}{{ .Node.Address }}{{ range .Services }} {{ .Service }}:{{ .Port }}{{ end }}{{ end }}',
  '{{ range services }}{{ .Name }}{{ .Tags }};{{ end }}',
  '{{ range service "cart" }}{{ .Node }} {{ .Address }}:{{ .Port }} {{ .Status }} {{ .Tags }};{{ end }}',
  '{{ len (service "cart|any") }} {{ len (service "cart" "passing,critical") }} {{ len (service "blue.cart|any") }}',
  '{{ range $tag, $all := service "cart|any" | byTag }}{{ $tag }}:{{ len $all }};{{ end }}',
  '{{ range $name, $all := service "cart|any" | byMeta "rack|int,zone" }}{{ $name }}:{{ len $all }};{{ end }}',
  '{{ range connect "cart|any" }}{{ .Node }};{{ end }}',
  '{{ with nomadVar "jobs/cart" }}{{ .user }} {{ .Keys }} {{ .Values }} {{ toJSON . }}{{ end }}',
  '{{ with nomadVar "jobs/cart" }}{{ range .Tuples }}{{ .K }}={{ .V }};{{ end }}{{ .ItemsMap | toJSON }}{{ end }}',
  '{{ with nomadVar "jobs/cart" }}{{ .Metadata.Path }} {{ .Parent.ModifyIndex }} {{ .user.Key }}{{ end }}',
  '{{ nomadVarExists "jobs/cart" }} {{ nomadVarExists "jobs/absent" }}',
  '{{ range nomadVarList "jobs" }}{{ . }} {{ .Namespace }};{{ end }} {{ len (nomadVarListSafe "jobs") }}',
];

const METADATA = { Namespace: 'default', Path: 'jobs/cart', CreateIndex: 3, ModifyIndex: 4 };
const NOMAD = {
  '/v1/var/jobs/cart': { ...METADATA, Items: { user: 'cart', port: '5432' } },
  '/v1/vars': [METADATA],
};

/** Nomad's variables, which never change: a blocking query gets no response. */
function serveNomad(request, response) {
  const { pathname, searchParams } = new URL(request.url, 'http://localhost');
  if (searchParams.has('index')) return;
  const headers = { 'X-Nomad-Index': 4, 'X-Nomad-LastContact': 0, 'X-Nomad-KnownLeader': 'true' };
  response.writeHead(pathname in NOMAD ? 200 : 404, headers).end(JSON.stringify(NOMAD[pathname]));
}

async function fillConsul(url) {
  for (const [key, value] of Object.entries({ name: 'Läden', 'db/host': 'pg', 'db/port': '5432' }))
    assert.ok((await fetch(`${url}/v1/kv/shop/${key}`, { method: 'PUT', body: value })).ok);
  for (const [Node, Status, Tags, rack] of [
    ['west', 'critical', ['green', 'blue'], '12'],
    ['east', 'passing', ['green'], '3'],
  ])
    await must({ url }, 'PUT', 'catalog/register', {
      ...{ Node, Address: `${Node}.test`, Check: { Name: 'alive', Status, ServiceID: 'cart' } },
      Service: { Service: 'cart', Port: 8080, Tags, Meta: { rack }, Connect: { Native: true } },
    });
}

describe('templates on Consul and Nomad', { skip: skipWithout(vault) || (!consulProgram() && 'needs Consul') }, () => {
  const nomad = createServer(serveNomad);
  let consul;
  let server;
  let agents;

  before(async () => {
    [consul, server] = await Promise.all([runConsul({ settings: { node_name: 'own' } }), startDevServer()]);
    await once(nomad.listen(0, '127.0.0.1'), 'listening');
    await fillConsul(consul.url);
    const addresses = { CONSUL_HTTP_ADDR: consul.url, NOMAD_ADDR: `http://127.0.0.1:${nomad.address().port}` };
    agents = await Agents.beside(server, environment(addresses));
  });
  after(async () => {
    await agents?.stop();
    await server?.stop();
    await consul?.program.remove();
    nomad.close().closeAllConnections();
  });

  async function renderedBy(program, name) {
    const stanzas = TEMPLATES.map(
      (text, at) =>
        `template { source = "${agents.write(`${at}.tpl`, text)}" destination = "${agents.at(`${name}-${at}`)}"
          error_on_missing_key = false }`,
    );
    const config = ['exit_after_auth = true', agents.autoAuth(name), ...stanzas].join('\n');
    const agent = agents.start([program, 'agent'], name, config);
    await agents.until(agent, 'its end', () => !agent.alive);
    return TEMPLATES.map((template, at) => ({ template, text: agents.read(`${name}-${at}`) }));
  }

  it('render alike', async () => {
    const expected = await renderedBy(vault, 'vault');
    assert.deepEqual(
      expected.filter(({ text }) => !text),
      [],
    );
    assert.deepEqual(await renderedBy(coffer, 'coffer'), expected);
  });
});
