/** The engine `acme` as a client of the cluster's own ACME server, with the name server Knot, while the active node dies. */
import assert from 'node:assert/strict';
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { after, before, it } from 'node:test';
import { runKnot } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const RECORD = '_acme-challenge.example.test';
let cluster;
let knot;
let root;

async function ask(method, path, body) {
  const { status, body: answer } = await cluster.request(await cluster.active(), method, path, { body });
  assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(answer)}`);
  return answer?.data;
}

const statusWhen = (holds) =>
  eventually('the certificate', async () => {
    const status = await ask('GET', 'acme/certificates/web');
    assert.ok(await holds(status), `${JSON.stringify(status)}\n${cluster.logs(3000)}`);
    return status;
  });

before(async () => {
  [cluster, knot] = await Promise.all([Cluster.start(), runKnot({ 'example.test': [] })]);
  // The authority answers at a node that stays.
  const [standby] = await cluster.standbys();
  const path = `${standby.url}/v1/pki`;
  const places = { dns_resolver: knot.address, allowed_internal_addresses: '127.0.0.0/8' };
  await ask('POST', 'sys/mounts/pki', { type: 'pki' });
  root = await ask('POST', 'pki/root/generate/internal', { common_name: 'Ours', key_type: 'ec', ttl: '700h' });
  await ask('POST', 'pki/config/cluster', { path });
  await ask('POST', 'pki/config/acme', { enabled: true, eab_policy: 'always-required', max_ttl: '48h', ...places });
  const { id, key } = await ask('POST', 'pki/acme/new-eab');
  await ask('POST', 'sys/mounts/acme', { type: 'acme' });
  await ask('POST', 'acme/config', places);
  await ask('POST', 'acme/accounts/own', {
    directory_url: `${path}/acme/directory`,
    eab_key_id: id,
    eab_hmac_key: key,
  });
  await ask('POST', 'acme/dns-providers/knot', {
    type: 'rfc2136',
    zone: 'example.test',
    server: knot.address,
    tsig_key_name: 'sha256',
    tsig_secret: knot.secret,
    check_servers: knot.address,
    propagation_delay: 2,
  });
});

after(() => Promise.all([cluster?.stop(), knot?.program.remove()]));

it('gets a certificate though the active node is killed while its records lie, and removes them', async () => {
  await ask('POST', 'acme/certificates/web', {
    account: 'own',
    dns_provider: 'knot',
    domains: 'example.test,*.example.test',
  });
  await statusWhen(async ({ status }) => status === 'valid' || (await knot.texts(RECORD)).length > 0);
  await cluster.kill(await cluster.active());
  const status = await statusWhen((now) => now.next_order_by === 'authority');
  assert.equal(status.status, 'valid');
  const { certificate, private_key: key } = await ask('GET', 'acme/creds/web');
  const leaf = new X509Certificate(certificate);
  assert.ok(leaf.verify(new X509Certificate(root.certificate).publicKey));
  assert.ok(leaf.checkPrivateKey(createPrivateKey(key)));
  assert.equal(leaf.checkHost('www.example.test'), '*.example.test');
  await statusWhen(async () => (await knot.texts(RECORD)).length === 0);
});

it('revokes it, and gets another in its place', async () => {
  const { serial_number: serial } = await ask('POST', 'acme/revoke/web');
  assert.ok((await ask('GET', `pki/cert/${serial}`)).revocation_time > 0);
  const status = await statusWhen((now) => now.status === 'valid');
  assert.notEqual(status.serial_number, serial);
});
