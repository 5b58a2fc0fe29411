/**
 * The chart under constant load: clients of its service write, read and log in while its pods are replaced, drained, deleted and go
 * without the API server. Only a lost quorum, or what kube-proxy cannot know, may fail a request.
 *
 *   COFFER_KUBERNETES_LONG=1   the API server is away for five minutes, and all is done on each machine
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { call } from '../cluster.mjs';
import { eventually, pause } from '../program.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { Release, activeOf, isReady, urlOf } from './release.mjs';
import { ServiceLoad } from './service-load.mjs';
import { ServiceProxy } from './service-proxy.mjs';

const LONG = Boolean(process.env.COFFER_KUBERNETES_LONG);
const AWAY_MS = LONG ? 300_000 : 15_000;

describe('the chart under load', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let release;
  let proxy;
  let load;
  let token;

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    release = new Release(cluster);
    await release.deploy('install', '--create-namespace');
    const [pod] = await release.untilReady();
    token = await release.logIn(pod);
    proxy = new ServiceProxy(cluster, 'vault');
    load = await ServiceLoad.start(proxy, token);
  });

  after(async () => {
    await load?.stop();
    await proxy?.stop();
    await cluster?.stop();
  });

  const uidsOf = (pods) => pods.map(({ metadata }) => metadata.uid);

  it('fails no request while an upgrade replaces all pods, that of the active node last', async (t) => {
    const former = await release.pods();
    const active = activeOf(former).metadata.name;
    const replaced = [];
    let hasMoved = false;
    const failures = await load.during(async () => {
      await release.deploy('upgrade', '--set', 'global.image.tag=0.3.1');
      await release.untilReady(({ metadata, spec }) => {
        const { name } = metadata;
        // A busy machine keeps a node from the lead: then it is another one's turn to be the last.
        hasMoved ||= !replaced.includes(active) && name !== active && metadata.labels['vault-active'] === 'true';
        if (!uidsOf(former).includes(metadata.uid) && !replaced.includes(name)) replaced.push(name);
        return spec.containers[0].image === 'coffer:0.3.1';
      });
    });
    t.diagnostic(load.report(failures));
    load.assertNone(failures);
    assert.equal(replaced.length, 3);
    if (!hasMoved) assert.equal(replaced.at(-1), active);
  });

  it('leaves the pods alone when an upgrade cannot work, and goes back to the release before', async (t) => {
    const former = await release.pods();
    const keptOf = (pods) => pods.filter(({ metadata }) => uidsOf(former).includes(metadata.uid));
    const failures = await load.during(async () => {
      await release.deploy('upgrade', '--set', 'server.setUp.config=nonsense');
      const ends = ({ metadata }) => cluster.kubelet.pod('vault', metadata.name)?.container()?.restarts > 1;
      await eventually('a pod that ends again and again', async () => (await release.pods()).some(ends));
      // What does not work either takes the place of what does not work.
      await release.deploy('upgrade', '--set', 'global.image.repository=nowhere.test/coffer');
      const hasNoImage = ({ status }) => status.reason === 'ErrImagePull';
      await eventually('a pod that has no image', async () => (await release.pods()).some(hasNoImage));
      await load.goesOn();
      const kept = keptOf(await release.pods());
      assert.equal(kept.length, 2);
      assert.ok(kept.every(isReady));
      await release.succeeds('rollback', 'vault', '2');
      const found = await release.untilReady(({ spec }) => spec.containers[0].image === 'coffer:0.3.1');
      assert.equal(keptOf(found).length, 2);
    });
    t.diagnostic(load.report(failures));
    load.assertNone(failures);
  });

  it('fails no request while machines are drained, and lets only one of them be', async (t) => {
    const drain = (machine, ...flags) =>
      cluster.run('kubectl', ['drain', machine, '--ignore-daemonsets', '--delete-emptydir-data', ...flags]);
    const first = activeOf(await release.pods()).spec.nodeName;
    const others = cluster.kubelet.machines.filter((machine) => machine !== first);
    const failures = await load.during(async () => {
      for (const machine of [first, ...(LONG ? others : [])]) {
        const { code, stderr } = await drain(machine);
        assert.equal(code, 0, stderr);
        const second = others.find((other) => other !== machine);
        const refused = await drain(second, '--timeout=10s');
        assert.notEqual(refused.code, 0);
        assert.match(refused.stderr, /disruption budget/);
        await load.goesOn();
        for (const drained of [machine, second]) await cluster.run('kubectl', ['uncordon', drained]);
        await release.untilReady();
      }
    });
    t.diagnostic(load.report(failures));
    load.assertNone(failures);
  });

  it('comes back as the same cluster when all pods are deleted at once, and has all that was written', async (t) => {
    const former = await release.pods();
    const { body } = await call(urlOf(former[0]), 'GET', 'sys/health');
    const deletedMs = performance.now();
    const failures = await load.during(async () => {
      const names = former.map(({ metadata }) => metadata.name);
      await cluster.run('kubectl', ['-n', 'vault', 'delete', 'pod', '--wait=false', ...names]);
      const found = await release.untilReady(({ metadata }) => !uidsOf(former).includes(metadata.uid));
      t.diagnostic(`ready again after ${((performance.now() - deletedMs) / 1000).toFixed()} s`);
      assert.ok(found.every(({ status }) => former.every((old) => old.status.podIP !== status.podIP)));
      const health = await call(urlOf(found[2]), 'GET', 'sys/health');
      assert.equal(health.body.cluster_id, body.cluster_id);
    });
    t.diagnostic(load.report(failures));
    // Once all are back, nothing fails any more.
    load.assertNone(await load.during(() => load.goesOn()));
    await load.assertAllThere();
  });

  it('goes on without the API server, also when a node is started anew meanwhile', async (t) => {
    const { name } = activeOf(await release.pods()).metadata;
    const endMs = performance.now() + AWAY_MS;
    const from = load.failures.length;
    await cluster.control.program.end('SIGKILL');
    const byKill = await load.during(async () => {
      const container = cluster.kubelet.pod('vault', name).container();
      container.signal('SIGKILL');
      await eventually('it is started again', () => container.restarts === 1 && container.isReady);
    });
    while (performance.now() < endMs) {
      await load.goesOn();
      await pause(1000);
    }
    await cluster.control.program.start();
    await release.untilReady();
    await load.goesOn();
    t.diagnostic(`by the kill: ${load.report(byKill)}`);
    // A killed process answers nobody, and without the API server kube-proxy does not hear that it is away or sealed.
    const isOfKilled = ({ pod, reason }) => pod === name && /ECONNRESET|ECONNREFUSED|EPIPE|503 .*sealed/.test(reason);
    const excused = new Set(byKill.filter(isOfKilled));
    load.assertNone(load.failures.slice(from).filter((failure) => !excused.has(failure)));
  });

  it('leaves key and data when it is uninstalled, and goes on with them', async () => {
    await load.stop();
    const former = await release.pods();
    await release.succeeds('uninstall', 'vault');
    await eventually('all pods are gone', async () => (await release.pods()).length === 0);
    await release.deploy('install');
    await release.untilReady(({ metadata }) => !uidsOf(former).includes(metadata.uid));
    await load.assertAllThere();
  });
});
