/** Logins by TLS certificates, through each of three nodes: the active one judges what a standby has seen. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { certify } from '../../libs/testing/dist/certificates/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

describe('certificate logins', () => {
  let cluster;
  let server;
  let authority;
  let middle;
  let ann;
  const ports = new Map();

  /** A request to the TLS listener of a node, on a connection of its own. @param shown the client's certificate */
  function ask(node, path, { shown, token, headers = {}, body = {} } = {}) {
    const options = {
      host: '127.0.0.1',
      port: ports.get(node.id),
      path: `/v1/${path}`,
      method: 'POST',
      agent: false,
      ca: server.certPem,
      headers: { ...headers, ...(token && { 'x-vault-token': token }) },
      ...(shown && { cert: shown.certPem + middle.certPem, key: shown.keyPem }),
    };
    return new Promise((resolve, reject) => {
      const sent = request(options, async (answer) => {
        let text = '';
        for await (const piece of answer) text += piece;
        resolve({ status: answer.statusCode, body: text === '' ? undefined : JSON.parse(text) });
      });
      sent.on('error', reject).end(JSON.stringify(body));
    });
  }

  before(async () => {
    authority = await certify('CN=authority', { authority: true });
    middle = await certify('CN=middle', { issuer: authority, authority: true });
    ann = await certify('CN=ann', { issuer: middle });
    server = await certify('CN=server', { names: [{ type: 'ip', value: '127.0.0.1' }] });
    for (const number of [1, 2, 3]) ports.set(`node-${number}`, await freePort());
    cluster = await Cluster.start({
      settings: ({ id, folder }) => {
        const [cert, key] = ['server.pem', 'server.key'].map((name) => join(folder, name));
        writeFileSync(cert, server.certPem);
        writeFileSync(key, server.keyPem);
        return `
listener "tcp" {
  address = "127.0.0.1:${ports.get(id)}"
  tls_cert_file = "${cert}"
  tls_key_file = "${key}"
}
`;
      },
    });
    const [node] = cluster.nodes;
    const write = (path, body) => cluster.request(node, 'POST', path, { body });
    assert.equal((await write('sys/auth/cert', { type: 'cert' })).status, 204);
    assert.equal((await write('auth/cert/certs/staff', { certificate: authority.certPem })).status, 204);
  });
  after(() => cluster?.stop());

  it('reach the active node from each node, and are renewed on each', async () => {
    for (const node of cluster.nodes) {
      const login = await eventually(`${node.id} asks for certificates`, async () => {
        const answer = await ask(node, 'auth/cert/login', { shown: ann });
        return answer.status === 200 && answer;
      });
      const token = login.body.auth.client_token;
      assert.equal(login.body.auth.metadata.common_name, 'ann');
      for (const other of cluster.nodes) {
        assert.equal((await ask(other, 'auth/token/renew-self', { shown: ann, token })).status, 200);
        const without = await ask(other, 'auth/token/renew-self', { token });
        assert.deepEqual([without.status, without.body.errors], [400, ['no client certificate found']]);
      }
    }
  });

  it('take no certificate from a header, whatever it is called', async () => {
    const pem = encodeURIComponent(ann.certPem);
    const base64 = Buffer.from(ann.der).toString('base64');
    const names = ['x-forwarded-client-cert', 'x-ssl-client-cert', 'ssl-client-cert', 'x-client-cert', 'client-cert'];
    const headers = Object.fromEntries(names.flatMap((name, index) => [[name, index % 2 ? pem : base64]]));
    const body = { connection: { clientCertificates: [base64] }, clientCertificates: [base64] };
    for (const node of cluster.nodes) {
      const answer = await ask(node, 'auth/cert/login', { headers, body });
      assert.deepEqual([answer.status, answer.body.errors], [400, ['no client certificate found']]);
    }
  });

  it('work at the command line, through a standby, too', async () => {
    const [standby] = await cluster.standbys();
    const files = { 'ann.pem': ann.certPem + middle.certPem, 'ann.key': ann.keyPem, 'ca.pem': server.certPem };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cluster.folder, name), text);
    const [cert, key, ca] = Object.keys(files).map((name) => join(cluster.folder, name));
    const address = `https://127.0.0.1:${ports.get(standby.id)}`;
    const flags = [`-address=${address}`, `-ca-cert=${ca}`, '-token-only'];
    const login = (...more) => promisify(execFile)(coffer, ['login', '-method=cert', ...flags, ...more]);
    const { stdout } = await login(`-client-cert=${cert}`, `-client-key=${key}`, 'name=staff');
    const self = await cluster.request(standby, 'GET', 'auth/token/lookup-self', { token: stdout.trim() });
    assert.equal(self.body.data.display_name, 'cert-staff');
    await assert.rejects(login(), /no client certificate found/);
  });

  it('count for the quotas of their entry, whether they name it or not', async () => {
    const [standby] = await cluster.standbys();
    const active = await cluster.active();
    const statuses = async (node, ...bodies) => {
      const found = [];
      for (const body of bodies) found.push((await ask(node, 'auth/cert/login', { shown: ann, body })).status);
      return found;
    };
    const limit = async (kind, more) => {
      const body = { path: 'auth/cert', role: 'staff', ...more };
      assert.equal((await cluster.request(active, 'POST', `sys/quotas/${kind}/staff`, { body })).status, 204);
    };
    await limit('rate-limit', { rate: 3, interval: '1h' });
    assert.deepEqual(await statuses(active, { name: 'staff' }, {}), [200, 200]);
    assert.deepEqual(await statuses(standby, {}, {}), [200, 429]);
    await cluster.request(active, 'DELETE', 'sys/quotas/rate-limit/staff');
    await limit('lease-count', { max_leases: 1 });
    assert.equal((await statuses(active, {}, {})).at(-1), 429);
    await cluster.request(active, 'DELETE', 'sys/quotas/lease-count/staff');
  });

  it('are for those alone whom the authority has certified', async () => {
    const stranger = await certify('CN=ann');
    for (const node of cluster.nodes)
      assert.equal((await ask(node, 'auth/cert/login', { shown: stranger })).status, 400);
  });
});
