/** The conditions of auto-unseal, and of a listener's certificate. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, before } from 'node:test';
import { Cluster, call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually, freePort } from '../harness/program.mjs';
import { check, conditionTest } from './condition-test.mjs';

let cluster;
let kms;
before(async () => {
  cluster = await Cluster.start();
  kms = await startDevServer();
  await must(kms, 'POST', 'sys/mounts/transit', { type: 'transit' });
  await must(kms, 'POST', 'transit/keys/unseal');
});
after(() => Promise.all([cluster.stop(), kms.stop()]));

const transitSeal = () =>
  `seal "transit" {\n address = "${kms.url}"\n token = "${kms.token}"\n mount_path = "transit"\n key_name = "unseal"\n}\n`;
const verify = () => cluster.ready();

async function relaunch(node, settings = transitSeal()) {
  await node.process.end();
  cluster.settings = settings;
  cluster.configure(node);
  await cluster.launch(node);
}

conditionTest('listener-certificate-expiry', 'it expires in 13 days', async () => {
  const [node] = await cluster.standbys();
  const file = `${cluster.folder}/listener`;
  const request = `req -x509 -newkey ed25519 -nodes -subj /CN=node -addext subjectAltName=IP:127.0.0.1`.split(' ');
  const issue = (days) =>
    execFileSync('openssl', [...request, '-days', days, '-keyout', `${file}.key`, '-out', `${file}.pem`], {
      stdio: 'pipe',
    });
  issue('13');
  const address = `127.0.0.1:${await freePort()}`;
  await relaunch(
    node,
    `listener "tcp" {\n address = "${address}"\n tls_cert_file = "${file}.pem"\n tls_key_file = "${file}.key"\n}\n`,
  );
  await cluster.unseal(node);
  const connect = () => call(`https://${address}`, 'GET', 'sys/seal-status', { ca: readFileSync(`${file}.pem`) });
  return { cluster, repair: () => issue('15'), verify: async () => assert.equal((await connect()).status, 200) };
});

conditionTest('node-sealed', 'a standby has a new seal', async () => {
  const [node] = await cluster.standbys();
  await relaunch(node);
  return { cluster, through: [node], restart: () => relaunch(node), input: cluster.keys[0], verify };
});

conditionTest('seal-migration-pending', 'the active node has not stepped down', async () => {
  const standbys = await cluster.standbys();
  const restart = async () => {
    for (const node of standbys) {
      await relaunch(node);
      await must(node, 'PUT', 'sys/unseal', { key: cluster.keys[0], migrate: true });
      await cluster.ready();
    }
  };
  const unsealsItself = async () => {
    await eventually('the migration', () => standbys.some(({ process }) => process.log.includes('migration complete')));
    await cluster.ready();
    await relaunch((await cluster.standbys())[0]);
    await cluster.ready();
  };
  return { cluster, restart, verify: unsealsItself };
});

conditionTest('kms-unavailable', 'the transit mount was moved', async () => {
  const [node, standby] = await cluster.standbys();
  await must(kms, 'POST', 'sys/remount', { from: 'transit', to: 'moved' });
  await relaunch(node);
  const repair = async () => {
    const sealed = (await check(cluster, node, '')).conditions.find(({ code }) => code === 'node-sealed');
    assert.equal(sealed.command, '');
    await must(kms, 'POST', 'sys/remount', { from: 'moved', to: 'transit' });
  };
  return { cluster, through: [node, standby], restart: () => relaunch(node), repair, verify };
});
