/** A node whose key is in SoftHSM: from key shares to it, with it away, beside another seal, and back. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SoftHsm } from '../../libs/testing/dist/clouds/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const ENTROPY = 'entropy "seal" {\n  mode = "augmentation"\n}\n';
const STATIC = `
enable_multiseal = true
seal "static" {
  priority       = 2
  current_key_id = "1"
  current_key    = "${'01'.repeat(32)}"
}
`;

describe('a node with its key in an HSM', () => {
  const hsm = new SoftHsm();
  const pinFile = join(hsm.folder, 'pin');
  let cluster;
  let node;

  const stanza = (key, more = '') => `
seal "pkcs11" {
  lib           = "${hsm.library}"
  token_label   = "${hsm.label}"
  pin           = "file://${pinFile}"
  key_label     = "${key}"
  rsa_oaep_hash = "sha1"
  ${more}
}
`;
  const configure = (settings) => {
    cluster.settings = settings;
    cluster.configure(node);
  };
  const restart = async () => {
    await cluster.kill(node);
    await cluster.launch(node);
  };
  const backends = async () => (await call(node.url, 'GET', 'sys/seal-backend-status')).body;
  const serves = async () => {
    await cluster.ready();
    assert.equal((await cluster.must('GET', 'wrapped/a')).data.value, 'x');
  };
  const migrate = async (settings, type) => {
    configure(settings);
    await restart();
    const { status, body } = await call(node.url, 'PUT', 'sys/unseal', {
      body: { key: cluster.keys[0], migrate: true },
    });
    assert.equal(status, 200, JSON.stringify(body));
    await eventually(`the seal is of type ${type}`, async () => {
      const { body: seal } = await call(node.url, 'GET', 'sys/seal-status');
      return seal.type === type && !seal.migration;
    });
    await cluster.ready();
  };

  before(async () => {
    hsm.addKey('aes', '01', 'aes');
    hsm.addKey('rsa', '02', 2048);
    writeFileSync(pinFile, hsm.pin);
    process.env.SOFTHSM2_CONF = hsm.settings;
    cluster = await Cluster.start({ nodes: 1 });
    [node] = cluster.nodes;
  });
  after(async () => {
    delete process.env.SOFTHSM2_CONF;
    await cluster?.stop();
    hsm.remove();
  });

  it('leaves key shares for it, has values wrapped by it, and comes back without anybody', async () => {
    await migrate(ENTROPY + stanza('aes'), 'pkcs11');
    await cluster.must('POST', 'sys/mounts/wrapped', { type: 'kv', seal_wrap: true });
    await cluster.must('PUT', 'wrapped/a', { value: 'x' });
    await restart();
    await serves();
  });

  it('waits while the HSM is away, and after a wrong PIN for SIGHUP', async () => {
    hsm.unplug();
    await restart();
    await eventually('the node says so', async () => (await backends()).healthy === false);
    hsm.plugIn();
    await serves();
    assert.match(node.process.log, /restarting the PKCS#11 library process.*used_by=seal/);
    writeFileSync(pinFile, 'wrong-canary');
    await restart();
    await eventually('the node says so', async () => (await backends()).backends[0].error === 'CKR_PIN_INCORRECT');
    writeFileSync(pinFile, hsm.pin);
    node.process.signal('SIGHUP');
    await serves();
  });

  it('takes a newer key and a second seal, and starts with either', async () => {
    configure(stanza('rsa') + STATIC);
    const told = node.process.log.length;
    node.process.signal('SIGHUP');
    await eventually('the key is guarded anew', () => node.process.log.slice(told).includes('rewrapped the seal key'));
    await eventually('each seal guards all keys', async () => (await backends()).fully_wrapped);
    hsm.unplug();
    await restart();
    await serves();
    await eventually('the metrics say which seal is away', async () => {
      const { Gauges: gauges } = await cluster.must('GET', 'sys/metrics');
      const away = gauges.filter(({ Name, Value }) => Name.endsWith('seal.unreachable.time') && Value > 0);
      return away.map(({ Labels }) => Labels.seal_wrapper_name).join() === 'pkcs11';
    });
    hsm.plugIn();
    configure(stanza('rsa'));
    await restart();
    await serves();
  });

  it('goes back to key shares, and has told no PIN', async () => {
    await migrate(stanza('rsa', 'disabled = true'), 'shamir');
    await serves();
    assert.doesNotMatch(cluster.logs(1_000_000), /canary|without fresh entropy/);
  });
});
