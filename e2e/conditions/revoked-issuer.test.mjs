/** An intermediate CA that its root has revoked. OpenSSL judges what is issued before and after the remedy. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { conditionTest } from './condition-test.mjs';

const EC = { key_type: 'ec' };
const LEAF = { common_name: 'example.com' };

conditionTest('issuer-revoked', 'the root has revoked the intermediate CA of a namespace', async (t) => {
  const cluster = await Cluster.start({ nodes: 2 });
  t.after(() => cluster.stop());
  const write = async (path, fields) => (await cluster.must('POST', path, fields))?.data;
  await write('sys/namespaces/team');
  for (const namespace of ['', 'team/']) await write(`${namespace}sys/mounts/pki`, { type: 'pki' });
  const root = await write('pki/root/generate/internal', { common_name: 'Root', ttl: '3h', ...EC });
  // Standbys sign for this role themselves.
  await write('team/pki/roles/web', { allow_any_name: true, no_store: true, ttl: '1h', ...EC });

  async function rotate() {
    const { csr } = await write('team/pki/intermediate/generate/internal', { common_name: 'Team', ...EC });
    const signed = await write('pki/root/sign-intermediate', { csr, common_name: 'Team', ttl: '2h' });
    const imported = await write('team/pki/intermediate/set-signed', { certificate: signed.certificate });
    await write('team/pki/config/issuers', { default: imported.imported_issuers[0] });
    return signed.serial_number;
  }
  async function verdictOf({ certificate, issuing_ca: intermediate }) {
    const crls = [];
    for (const mount of ['pki', 'team/pki'])
      crls.push((await cluster.must('GET', `${mount}/cert/crl`)).data.certificate);
    const files = { root: root.certificate, intermediate, crls: crls.join('\n'), leaf: certificate };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cluster.folder, name), text);
    const args = 'verify -crl_check_all -CRLfile crls -CAfile root -untrusted intermediate leaf'.split(' ');
    const { stdout, stderr } = spawnSync('openssl', args, { cwd: cluster.folder, encoding: 'utf8' });
    return stdout + stderr;
  }

  const serial = await rotate();
  const revocation = ['pki/revoke', `serial_number=${serial}`];
  const preview = await cluster.cli(cluster.nodes[1], ['write', '-dry-run', ...revocation]);
  assert.match(preview.stdout, /stops issuers from issuing \(1\): team\/pki\/issuer\/[^]*team\/pki\/roles\/web/);
  const earlier = await write('team/pki/issue/web', LEAF);
  assert.match(await verdictOf(earlier), /leaf: OK/);
  const revoked = await cluster.cli(cluster.nodes[1], ['write', ...revocation]);
  assert.match(revoked.stdout + revoked.stderr, /stops issuers from issuing \(1\)/);
  assert.match(await verdictOf(earlier), /certificate revoked/);
  for (const node of cluster.nodes)
    await eventually(`${node.id} rejects the request`, async () => {
      const { code, stderr } = await cluster.cli(node, ['write', 'team/pki/issue/web', 'common_name=example.com']);
      return code === 2 && stderr.includes(`its certificate ${serial} was revoked`);
    });

  return {
    cluster,
    repair: rotate,
    verify: async () => assert.match(await verdictOf(await write('team/pki/issue/web', LEAF)), /leaf: OK/),
  };
});
