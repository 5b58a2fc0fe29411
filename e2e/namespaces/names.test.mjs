/** Namespaces whose names are not ASCII: clients send the header as UTF-8. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, ServerProcess, cleanEnvironment } from '../harness/cluster.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

const NAME = 'bücher/財務';
const PATH = encodeURI(NAME);
/** Header values are strings of bytes. */
const BYTES = Buffer.from(NAME).toString('latin1');

describe('a namespace with a name that is not ASCII', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-names-'));
  let cluster;
  let standby;
  let reader;

  const send = (url, method, path, namespace, token = cluster.token) =>
    fetch(`${url}/v1/${path}`, {
      method,
      headers: { 'X-Vault-Token': token, 'X-Vault-Namespace': namespace },
      ...(method === 'PUT' ? { body: '{"title":"é"}' } : {}),
    });
  const run = (token, ...args) =>
    spawnSync(coffer, args, {
      encoding: 'utf8',
      env: { ...cleanEnvironment(), HOME: folder, VAULT_ADDR: standby.url, VAULT_TOKEN: token, VAULT_NAMESPACE: NAME },
    });

  before(async () => {
    cluster = await Cluster.start({ nodes: 2 });
    const active = await cluster.active();
    standby = cluster.nodes.find((node) => node !== active);
    const write = async (path, body) => {
      const response = await cluster.request(active, 'PUT', encodeURI(path), { body });
      assert.ok(response.status < 300, JSON.stringify(response.body));
      return response.body;
    };
    await write('sys/namespaces/bücher', {});
    await write('bücher/sys/namespaces/財務', {});
    await write(`${NAME}/sys/mounts/kv`, { type: 'kv' });
    await write(`${NAME}/kv/a`, { title: 'first' });
    await write(`${NAME}/sys/policies/acl/reader`, { policy: 'path "kv/a" { capabilities = ["read"] }' });
    reader = (await write(`${NAME}/auth/token/create`, { policies: ['reader'] })).auth.client_token;
  });
  after(async () => {
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('is the same by header and by path, also through a standby', async () => {
    assert.equal((await send(standby.url, 'PUT', 'kv/b', BYTES)).status, 204);
    for (const node of cluster.nodes) {
      const response = await send(node.url, 'GET', 'kv/b', BYTES);
      assert.deepEqual(
        [(await response.json()).data, response.headers.get('x-vault-namespace')],
        [{ title: 'é' }, BYTES],
      );
    }
    assert.equal((await send(standby.url, 'GET', `${PATH}/kv/b`, '')).status, 200);
  });

  it('is still found by a header in Latin-1', async () => {
    assert.equal((await send(standby.url, 'GET', `${encodeURI('財務')}/kv/a`, 'bücher')).status, 200);
  });

  it('works in the command line, which can explain a denial there', () => {
    assert.equal(run(cluster.token, 'write', 'kv/c', 'title=é').status, 0);
    assert.equal(run(cluster.token, 'read', '-field=title', 'kv/c').stdout, 'é');
    const { stderr } = run(reader, 'read', 'kv/c');
    assert.match(stderr, /Code: 403/);
    assert.match(stderr, /policy explain.*bücher\/財務/);
  });

  it('works in the templates of an agent, and through its proxy', async (t) => {
    const [port, at] = [await freePort(), (name) => join(folder, name)];
    writeFileSync(at('token'), reader);
    writeFileSync(
      at('agent.hcl'),
      `vault { address = "${standby.url}", namespace = "${NAME}" }
       auto_auth { method "token_file" { config { token_file_path = "${at('token')}" } } }
       api_proxy {}
       listener "tcp" { address = "127.0.0.1:${port}", tls_disable = true }
       template { contents = "{{ (secret \\"kv/a\\").Data.title }}", destination = "${at('out')}" }`,
    );
    const agent = new ServerProcess([coffer, 'agent', `-config=${at('agent.hcl')}`], at('agent.log'), {});
    t.after(() => agent.end());
    await eventually('the template', () => readFileSync(at('out'), 'utf8') === 'first');
    assert.equal((await send(`http://127.0.0.1:${port}`, 'PUT', 'kv/d', BYTES)).status, 204);
    const response = await send(`http://127.0.0.1:${port}`, 'GET', 'kv/d', BYTES);
    assert.deepEqual(
      [(await response.json()).data, response.headers.get('x-vault-namespace')],
      [{ title: 'é' }, BYTES],
    );
  });
});
