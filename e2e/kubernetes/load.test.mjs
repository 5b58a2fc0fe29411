/**
 * The chart under constant load: clients of its service write, read and log in while its pods are replaced, drained, deleted and go
 * without the API server. Only a lost quorum, or what kube-proxy cannot know, may fail a request.
 *
 *   COFFER_KUBERNETES_LONG=1   ten drains, and the API server is away for five minutes and returns
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { call } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { whyNoCpuLimits } from './cpu-limits.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { Release, activeOf, isReady, urlOf } from './release.mjs';
import { ServiceLoad } from './service-load.mjs';
import { ServiceProxy } from './service-proxy.mjs';

const LONG = Boolean(process.env.COFFER_KUBERNETES_LONG);
const AWAY_MS = 300_000;
const DRAINS = LONG ? 10 : 1;

describe('the chart under load', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let release;
  let proxy;
  let load;
  let token;

  before(async () => {
    cluster = await Kubernetes.start();
    release = new Release(cluster, ['--set', 'server.resources.limits.cpu=500m']);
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

  const shell = (pod, script) => cluster.kubelet.pod('vault', pod).container().exec(['sh', '-c', script]).stdout;
  const runningPods = () => [...cluster.kubelet.pods.values()];

  it('runs the image read-only, as its user and in its own PID namespace', () => {
    assert.match(shell('vault-0', 'touch /vault/probe 2>&1'), /Read-only file system/);
    assert.match(shell('vault-0', 'cat /proc/1/status'), /^Uid:\s+100\s/m);
    assert.match(shell('vault-0', 'cat /proc/1/cmdline'), /vault/);
  });

  it('runs under its CPU limit', { skip: whyNoCpuLimits() }, () => {
    assert.match(shell('vault-0', 'cat /proc/1/cgroup'), /coffer-container-/);
  });

  it('has a new pod serve as soon as it is healthy, while DNS still has its old address', async () => {
    const pods = await release.pods();
    const { metadata, status } = pods.find((pod) => pod !== activeOf(pods));
    const host = `${metadata.name}.vault-internal.vault`;
    cluster.kubelet.dns.pinned.add(host);
    const failures = await load
      .during(async () => {
        await cluster.must('DELETE', `/api/v1/namespaces/vault/pods/${metadata.name}`);
        const url = await eventually('the new pod is healthy', async () => {
          const pod = cluster.kubelet.pod('vault', metadata.name);
          if (pod?.phase !== 'Running' || pod.manifest.metadata.uid === metadata.uid) return false;
          const health = await call(urlOf(pod.manifest), 'GET', 'sys/health?standbyok=true');
          return health.status === 200 && urlOf(pod.manifest);
        });
        const written = await call(url, 'POST', 'secret/data/moved', { token, body: { data: { url } } });
        assert.equal(written.status, 200, JSON.stringify(written.body));
        assert.equal(shell(activeOf(pods).metadata.name, `getent hosts ${host}`).split(' ')[0], status.podIP);
        await release.untilReady();
      })
      .finally(() => cluster.kubelet.dns.pinned.delete(host));
    load.assertNone(failures);
  });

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
        return spec.containers[0].image.endsWith(':0.3.1');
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
      await eventually('a pod that crashes', () => runningPods().some((pod) => pod.container()?.exitCode > 0));
      // What does not work either takes the place of what does not work.
      await release.deploy('upgrade', '--set', 'global.image.repository=nowhere.test/coffer');
      await eventually('a pod that has no image', () =>
        runningPods().some(({ status }) => status.reason === 'ErrImagePull'),
      );
      await load.goesOn();
      const kept = keptOf(await release.pods());
      assert.equal(kept.length, 2);
      assert.ok(kept.every(isReady));
      await release.succeeds('rollback', 'vault', '2');
      const found = await release.untilReady(({ spec }) => spec.containers[0].image.endsWith(':0.3.1'));
      assert.equal(keptOf(found).length, 2);
    });
    t.diagnostic(load.report(failures));
    load.assertNone(failures);
  });

  it('fails no request while machines are drained, and lets only one of them be', async (t) => {
    const { machines } = cluster.kubelet;
    const first = machines.indexOf(activeOf(await release.pods()).spec.nodeName);
    const failures = await load.during(async () => {
      for (let count = 0; count < DRAINS; count++) {
        const machine = machines[(first + count) % machines.length];
        const drained = await cluster.run('kubectl', [
          'drain',
          machine,
          '--ignore-daemonsets',
          '--delete-emptydir-data',
        ]);
        assert.equal(drained.code, 0, drained.stderr);
        const { name } = (await release.pods()).find(isReady).metadata;
        const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
        const second = await cluster.ask('POST', `/api/v1/namespaces/vault/pods/${name}/eviction`, { body });
        assert.match(second.body.message, /disruption budget/);
        await cluster.run('kubectl', ['uncordon', machine]);
        // The next drain begins as soon as the budget allows it, while DNS still has the old address.
        await release.untilReady();
      }
    });
    t.diagnostic(load.report(failures));
    load.assertNone(failures);
  });

  it('comes back as the same cluster at new addresses when it is uninstalled and installed, and has all that was written', async (t) => {
    const former = await release.pods();
    const { body } = await call(urlOf(former[0]), 'GET', 'sys/health');
    const deletedMs = performance.now();
    const failures = await load.during(async () => {
      await release.succeeds('uninstall', 'vault');
      await eventually('all pods are gone', () => runningPods().length === 0);
      await release.deploy('install');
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
    if (LONG) {
      await pause(Math.max(0, endMs - performance.now()));
      await cluster.control.program.start();
      await release.untilReady();
    }
    await load.goesOn();
    t.diagnostic(`by the kill: ${load.report(byKill)}`);
    // A killed process answers nobody, and without the API server kube-proxy does not hear that it is away or sealed.
    const isOfKilled = ({ pod, reason }) => pod === name && /ECONNRESET|ECONNREFUSED|EPIPE|503 .*sealed/.test(reason);
    const excused = new Set(byKill.filter(isOfKilled));
    load.assertNone(load.failures.slice(from).filter((failure) => !excused.has(failure)));
  });
});
