/** `redact_addresses` on the unauthenticated routes of replication and peer discovery. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { DR, Site, link } from '../harness/sites.mjs';

const PATHS = [`${DR}/status`, 'sys/replication/status', 'sys/storage/raft/bootstrap/address'];
let a, b;

async function restartRedacting(site) {
  await site.kill();
  for (const node of site.cluster.nodes) {
    site.cluster.configure(node);
    const config = readFileSync(node.configFile, 'utf8');
    writeFileSync(node.configFile, config.replace('tls_disable', 'redact_addresses = true\n  tls_disable'));
  }
  await site.restart();
}

before(async () => {
  a = await Site.start({ nodes: 2 });
  b = await Site.start();
  await restartRedacting(b);
});
after(() => Promise.all([a?.stop(), b?.stop()]));

it('lets members find each other after all addresses have changed', async () => {
  await a.kill();
  for (const node of a.cluster.nodes) await a.cluster.move(node);
  await restartRedacting(a);
  await a.cluster.ready();
});

it('shows addresses only to callers with a valid token', async () => {
  await link(a, b, 'b');
  for (const node of [...a.nodes, ...b.nodes])
    for (const path of PATHS) {
      const read = async (options) => JSON.stringify(await a.must('GET', path, undefined, { node, ...options }));
      assert.match(await read({}), /127\.0\.0\.1/, path);
      for (const token of ['', 'wrong'])
        for (const headers of [{}, { 'X-Vault-Wrap-TTL': '1m' }, { 'X-Vault-No-Request-Forwarding': 'true' }])
          assert.doesNotMatch(await read({ token, headers }), /127\.0\.0\.1|"wrap_info":\{/, path);
    }
});

it('hides the address in a connection error', async () => {
  await a.kill();
  const status = await b.until('it reports an error', ({ last_error: error }) => error !== '');
  assert.doesNotMatch(JSON.stringify(status), /127\.0\.0\.1/);
});
