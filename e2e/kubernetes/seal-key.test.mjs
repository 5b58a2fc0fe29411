/** The chart's generated Secret through repeated applies, upgrades and rollbacks. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { extract, latestRelease } from '../releases/releases.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { CHART, Release, isReady } from './release.mjs';

const WAIT_MS_MAX = 120_000;
const POLL_MS = 500;
const EGRESS = 'server.networkPolicy.enabled=true,server.networkPolicy.egress[0].ports[0].port=443';
const NO_PODS = 'server.ha.enabled=true,server.ha.raft.enabled=true,server.ha.replicas=0';

describe('the generated seal key', { skip: whyNoKubernetes() }, () => {
  let cluster, release, formerChart;

  const valuesOf = (name, values) => ['--set', `injector.enabled=false,fullnameOverride=${name},${values}`];
  const kubectl = (args, input) => cluster.run('kubectl', ['-n', 'vault', ...args], input);
  const succeeds = ({ code, stderr }) => assert.equal(code, 0, stderr);
  const secretOf = (name) => cluster.must('GET', `/api/v1/namespaces/vault/secrets/${name}-set-up`);
  const until = (what, found) =>
    eventually(what, async () => (await found()) || Promise.reject(new Error(cluster.trouble())), WAIT_MS_MAX, POLL_MS);
  const jobsComplete = () =>
    until('the Jobs complete', async () => {
      const { items } = await cluster.must('GET', '/apis/batch/v1/namespaces/vault/jobs');
      return items.every(({ status }) => status.succeeded);
    });
  async function apply(name, chart, values, flags = []) {
    const manifests = await release.succeeds('template', name, chart, '--skip-tests', ...valuesOf(name, values));
    return kubectl(['apply', ...flags, '-f', '-'], manifests);
  }

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    release = new Release(cluster);
    extract(latestRelease, cluster.folder, ['helm']);
    formerChart = join(cluster.folder, 'helm');
    await cluster.must('POST', '/api/v1/namespaces', { body: { metadata: { name: 'vault' } } });
  });
  after(() => cluster?.stop());

  it('is made in the cluster, unseals the server, and survives further applies', async () => {
    succeeds(await apply('vault', CHART, EGRESS));
    const pod = await until('a ready server', async () => (await release.pods()).find(isReady));
    const { data, immutable } = await secretOf('vault');
    assert.equal(immutable, true);
    const { spec } = await cluster.must(
      'GET',
      '/apis/networking.k8s.io/v1/namespaces/vault/networkpolicies/vault-set-up',
    );
    assert.equal(spec.egress[0].ports[0].port, 443);
    succeeds(await apply('vault', CHART, EGRESS));
    succeeds(await apply('vault', CHART, 'global.image.tag=next', ['--server-side', '--force-conflicts']));
    await jobsComplete();
    assert.deepEqual((await secretOf('vault')).data, data);
    assert.ok(await release.logIn(pod));
  });

  it('survives helm upgrade, helm rollback, and a change to rendered manifests', async () => {
    await release.succeeds('install', 'helm', formerChart, ...valuesOf('helm', NO_PODS));
    const { data } = await secretOf('helm');
    await release.succeeds('upgrade', 'helm', CHART, ...valuesOf('helm', NO_PODS));
    await release.succeeds('rollback', 'helm', '1');
    succeeds(await apply('helm', CHART, NO_PODS));
    await jobsComplete();
    assert.deepEqual((await secretOf('helm')).data, data);
  });
});
