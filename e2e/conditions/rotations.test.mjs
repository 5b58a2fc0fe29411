/** Rotated KV values that fail, are still in use, or cannot be revoked. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { vendorFor } from '../engines/rotation/vendor.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { conditionTest, runCommand } from './condition-test.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  await cluster.must('POST', 'sys/namespaces/team');
  await cluster.must('POST', 'sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
  await cluster.must('POST', 'team/sys/mounts/kv', { type: 'kv-v2' });
  await cluster.must('PUT', 'sys/audit/file', {
    type: 'file',
    options: { file_path: join(cluster.folder, 'audit.log') },
  });
});
after(() => cluster.stop());

const cli = (words) => runCommand(`VAULT_NAMESPACE=team coffer ${words}`, { cluster, node: cluster.nodes[0] });

async function rotated(t, name, data, overlap) {
  const { vendor, settings } = await vendorFor(t);
  await cluster.must('POST', `team/kv/data/${name}`, { data });
  await cluster.must('POST', `team/sys/secrets/rotations/kv/${name}`, { ...settings, overlap });
  await cli(`kv rotation now kv/${name}`);
  return vendor;
}

conditionTest('secret-rotation-failing', 'the vendor rejects new keys', async (t) => {
  const vendor = await rotated(t, 'failing', {}, '1h');
  vendor.intercept = (step) => (step === 'before POST /keys' ? 429 : undefined);
  await assert.rejects(cli('kv rotation now kv/failing'), { code: 2 });
  const repair = async ({ namespace }) => {
    assert.equal(namespace, 'team/');
    await assert.rejects(cli('kv rotation list'), { code: 2, stdout: /kv\/failing .*create failed.*502/ });
    vendor.intercept = () => undefined;
  };
  return { cluster, repair, verify: async () => assert.equal(vendor.names.length, 2) };
});

conditionTest('former-value-in-use', 'a rollback has put it into the secret again', async (t) => {
  const vendor = await rotated(t, 'back', {}, 2);
  const [first] = vendor.names;
  // The revocation must not come before the rollback, so the vendor fails it until then.
  vendor.intercept = (step) => (step === 'before DELETE /keys' ? 503 : undefined);
  await cli('kv rotation now kv/back');
  await cli('kv rollback -version=2 kv/back');
  const repair = async () => {
    assert.match((await cli('kv rotation list')).stdout, /kv\/back .*holds a former value again/);
    vendor.intercept = () => undefined;
    assert.ok(vendor.names.includes(first));
    await cli('kv rotation now kv/back');
  };
  // The vendor stops with this test, so its response must have arrived.
  const verify = async () => {
    const status = async () => (await cluster.must('GET', 'team/sys/secrets/rotations/kv/back')).data;
    await eventually('it is revoked', async () => (await status()).former_values.length === 0);
    assert.equal(vendor.names.length, 1);
  };
  return { cluster, repair, verify };
});

conditionTest('former-value-not-revoked', 'the first value was written by hand', async (t) => {
  await rotated(t, 'manual', { MAIL_KEY: 'by hand' }, 0);
  const repair = async () => {
    assert.match((await cli('kv rotation list')).stdout, /kv\/manual .*has no ID/);
    assert.match((await cli('kv rotation dismiss kv/manual')).stdout, /none +version 2 +manual/);
  };
  return { cluster, repair };
});
