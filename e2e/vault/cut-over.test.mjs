/** The runbook of docs/getting-started/migrate-from-vault.md, with clients that keep running while their address moves. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Agents } from '../harness/agents.mjs';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { VaultNode, run } from './cut-over/vault-node.mjs';
import { environment, hvacPython, providerMirror, skipWithout, terraform, vault } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

/** The address that clients know: a TCP load balancer. */
async function startBalancer(first) {
  let target = first;
  const sockets = new Set();
  const server = createServer((client) => {
    const upstream = connect(Number(new URL(target.url).port), '127.0.0.1');
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket.on('error', () => socket.destroy());
      socket.on('close', () => sockets.delete(socket) && [client, upstream].forEach((each) => each.destroy()));
    }
    client.pipe(upstream).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const moveTo = (next) => {
    target = next;
    for (const socket of sockets) socket.destroy();
  };
  return { url: `http://127.0.0.1:${server.address().port}`, moveTo, stop: () => moveTo(server.close()) };
}

describe('a live cut-over from Vault', { skip: skipWithout(vault, terraform, providerMirror) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-cut-over-'));
  let source, cluster, target, postgresql, balancer, workspace, agents, agent, agentToken, python, lines;
  /** Leases: the application's; one that Vault renews and Coffer sees expire; one that Vault revokes. */
  let kept, renewed, revoked;

  const nextLine = async () => JSON.parse((await lines.next()).value);
  const hvacRenews = async (secret) => {
    python.stdin.write('\n');
    assert.deepEqual(await nextLine(), { token_ttl: 3600, lease_ttl: 3600, secret });
  };
  const agentRenders = async (pw) => {
    await agents.api('POST', 'kv2/data/app', { data: { pw } });
    await agents.until(agent, `the file has ${pw}`, () => agents.read('app.conf') === pw);
    assert.equal(agents.read('app.token'), agentToken);
  };
  const logsIn = ({ data: { username, password } }) =>
    spawnSync('psql', [`postgres://${username}:${password}@127.0.0.1:${postgresql.port}/postgres`, '-c', 'SELECT 1'])
      .status === 0;
  const lease = async (server, { lease_id }) =>
    (await call(server.url, 'PUT', 'sys/leases/lookup', { token: server.token, body: { lease_id } })).body.data;
  async function operatorImport(...args) {
    const { status, output } = await run(coffer, target, ['operator', 'import', ...args]);
    assert.equal(status, 0, output);
    return output;
  }
  const importFrom = (path, ...flags) => operatorImport('-yes', `-keys-file=${source.keysFile}`, ...flags, path);
  const useActiveNode = async () => (target = { url: (await cluster.active()).url, token: cluster.token });

  before(async () => {
    [source, cluster, postgresql] = await Promise.all([
      VaultNode.start(join(folder, 'vault')),
      Cluster.start({ nodes: 3 }),
      runPostgresqlWithPasswords(),
    ]);
    await useActiveNode();
    balancer = await startBalancer(source);
    const address = { url: balancer.url, token: source.token };
    agents = await Agents.beside(address, environment());
    cpSync(join(import.meta.dirname, 'cut-over/main.tf'), join(folder, 'terraform/main.tf'));
    workspace = new Workspace(join(folder, 'terraform'), address);
    workspace.setVariables({
      database_url: `${postgresql.url.replace('coffer', '{{username}}:{{password}}')}?sslmode=disable`,
    });
    await workspace.run('init');
    await workspace.apply();

    const template = agents.write('app.tpl', '{{ with secret "kv2/app" }}{{ .Data.data.pw }}{{ end }}');
    agent = agents.start(
      [vault, 'agent'],
      'app',
      `${agents.autoAuth('app')}
      template_config { static_secret_render_interval = "1s" }
      template { source = "${template}" destination = "${agents.at('app.conf')}" }`,
    );
    agentToken = await agents.until(agent, 'a token', () => agents.read('app.token'));
    const { auth } = await must(source, 'POST', 'auth/token/create/service', {});
    python = spawn(hvacPython(), [join(import.meta.dirname, 'cut-over/periodic_client.py')], {
      env: environment({ VAULT_ADDR: balancer.url, VAULT_TOKEN: auth.client_token }),
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    lines = createInterface(python.stdout)[Symbol.asyncIterator]();
    kept = await nextLine();
  });
  after(async () => {
    python?.kill();
    await agents?.stop();
    balancer?.stop();
    await Promise.all([source?.stop(), cluster?.stop(), postgresql?.program.remove()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('a rehearsal leaves the database alone, also after a failover', async () => {
    [renewed, revoked] = await Promise.all([1, 2].map(() => must(source, 'GET', 'database/creds/app')));
    await must(source, 'PUT', 'sys/leases/renew', { lease_id: renewed.lease_id, increment: 10 });
    const snapshot = await source.snapshot();
    await must(source, 'PUT', 'sys/leases/renew', { lease_id: renewed.lease_id, increment: 3600 });
    assert.match(await importFrom(snapshot), /operator import cut-over/);

    const former = await cluster.active();
    await cluster.kill(former);
    await cluster.launch(former);
    await cluster.unseal(former);
    await useActiveNode();
    assert.match(await operatorImport('status'), /Staged until the cut-over[^]*database\/ +database/);
    await eventually('the copy of the lease has expired', async () => !(await lease(target, renewed))?.ttl);
    await sleep(1000);
    for (const [method, path, body] of [
      ['GET', 'database/creds/app'],
      ['POST', 'database/rotate-root/ledger'],
      ['POST', 'database/config/ledger', { verify_connection: true }],
      ['PUT', 'sys/leases/revoke', { lease_id: kept.lease_id }],
    ]) {
      const { status, body: response } = await call(target.url, method, path, { token: target.token, body });
      assert.match(`${status} ${JSON.stringify(response)}`, /^400 .*before the cut-over/, path);
    }
    assert.deepEqual([kept, renewed, revoked].map(logsIn), [true, true, true]);
  });

  it('the final catch-up reads the stopped node, and clients continue without logging in', async () => {
    await must(source, 'PUT', 'sys/leases/revoke', { lease_id: revoked.lease_id });
    await agentRenders('two');
    await hvacRenews('two');
    await source.stop();
    await importFrom(source.data);
    assert.equal(await lease(target, revoked), undefined);
    assert.match(await operatorImport('cut-over', '-yes'), /Success! Cut over/);
    balancer.moveTo(target);

    await agentRenders('three');
    await must({ url: balancer.url, token: agentToken }, 'POST', 'auth/token/renew-self');
    await hvacRenews('three');
    assert.ok((await lease(target, renewed)).ttl > 3000);
    assert.deepEqual([kept, renewed].map(logsIn), [true, true]);
    assert.match(await operatorImport('status'), /No mounts are staged\.\nCut over from /);
  });

  it('Terraform has an empty plan', async () => {
    assert.deepEqual(await workspace.plan(), []);
  });

  it('Coffer revokes what Vault issued', async () => {
    await must(target, 'PUT', 'sys/leases/revoke', { lease_id: renewed.lease_id });
    assert.equal(logsIn(renewed), false);
  });

  it('the way back: Vault serves the same clients, with the data it had', async () => {
    const issued = await must(target, 'GET', 'database/creds/app');
    await must(target, 'PUT', 'sys/leases/revoke', { lease_id: issued.lease_id });
    for (const node of cluster.nodes) await cluster.kill(node);
    await source.restart();
    balancer.moveTo(source);
    await hvacRenews('two');
    await agentRenders('four');
    assert.deepEqual([kept, issued].map(logsIn), [true, false]);
  });
});
