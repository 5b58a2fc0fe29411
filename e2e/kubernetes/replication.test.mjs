/** Follows docs/kubernetes/replication.md. Both sites share one API server, and have one node each unless the run is long. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { call } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { runInCluster } from './guide.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { CHART, urlOf } from './release.mjs';

const REPLICAS = isLong ? 3 : 1;
const SITES = ['a', 'b'];
const CLI = `coffer() { '${coffer}' "$@"; }`;

/** @param {string} heading */
const printed = (heading) => blocksOf('kubernetes/replication.md', heading).join('\n');

describe('two DR sites from the chart', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let token;

  const podsOf = (site) =>
    [...cluster.kubelet.pods.values()].filter(({ manifest }) => manifest.metadata.name.startsWith(`vault-${site}-`));
  const url = (site) => urlOf(podsOf(site)[0].manifest);
  const request = (site, method, path, body) => call(url(site), method, path, { token, body });
  const write = async (site, value) =>
    assert.equal((await request(site, 'POST', 'secret/data/app', { data: { value } })).status, 200);

  async function switchOver(from, to) {
    await eventually(`site ${to} is ready to promote`, async () => {
      const { body } = await request(to, 'GET', 'sys/replication/dr/status');
      assert.partialDeepStrictEqual(body.data, { state: 'stream-wals', ready_to_promote: true });
      return true;
    });
    await write(from, `written on ${from}`);
    await runInCluster(
      cluster,
      `${CLI}\nexport A=${url(from)} B=${url(to)} VAULT_TOKEN=${token}\n${printed('Switch over')}`,
    );
    const health = async (site) => (await request(site, 'GET', 'sys/health?standbyok=true')).status;
    await eventually('the roles are swapped', async () => (await health(to)) === 200 && (await health(from)) === 472);
    assert.equal((await request(to, 'GET', 'secret/data/app')).body.data.data.value, `written on ${from}`);
  }

  before(async () => {
    cluster = await Kubernetes.start();
    for (const site of SITES)
      await cluster.run('kubectl', ['config', 'set-context', `site-${site}`, '--cluster=test', '--user=admin']);
  });
  after(() => cluster?.stop());

  it('installs both sites', async () => {
    const helm = `helm() { command helm "$@" --set injector.enabled=false,server.ha.replicas=${REPLICAS}; }`;
    await runInCluster(cluster, `cd "$HOME"; ln -s '${CHART}' helm\n${helm}\n${printed('Install both sites')}`);
    // In the place of a cloud's load balancer.
    for (const name of SITES.map((site) => `vault-${site}-replication`))
      await cluster.must('PATCH', `/api/v1/namespaces/vault/services/${name}/status`, {
        body: { status: { loadBalancer: { ingress: [{ hostname: `${name}.vault.svc` }] } } },
        contentType: 'application/merge-patch+json',
      });
    const commands = printed('Connect to both sites').replace("'=3", `'=${REPLICAS}`);
    await runInCluster(cluster, commands.replace(/port-forward (\S+) .*/g, 'get $1'));
  });

  it('links them through their replication services', async () => {
    const commands = printed('Link the sites').replace(/^export A=.*/, `export A=${url('a')} B=${url('b')}`);
    token = (await runInCluster(cluster, `${CLI}\n${commands}\nprintf %s "$VAULT_TOKEN"`)).split('\n').at(-1);
    await eventually('site B knows only the load balancer of site A', async () => {
      const { body } = await request('b', 'GET', 'sys/replication/dr/status');
      assert.deepEqual(body.data.known_primary_cluster_addrs, ['https://vault-a-replication.vault.svc:8201']);
      return true;
    });
  });

  it('switches over', () => switchOver('a', 'b'));

  it('upgrades the secondary, and switches back', async () => {
    const former = podsOf('a');
    await runInCluster(cluster, 'helm upgrade vault-a ./helm -n vault --reuse-values --set server.logLevel=info');
    const isReplaced = () => podsOf('a').filter((pod) => pod.isReady && !former.includes(pod)).length === REPLICAS;
    await eventually('its pods are replaced', () => isReplaced() || assert.fail(cluster.trouble()), 280_000);
    const { body } = await request('a', 'GET', 'sys/replication/dr/status');
    assert.deepEqual(body.data.known_primary_cluster_addrs, ['https://vault-b-replication.vault.svc:8201']);
    await switchOver('b', 'a');
  });
});
