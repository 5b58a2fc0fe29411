/**
 * Follows the Kubernetes tutorial, and then the pages that continue it, with the chart's own injector. The chart has the
 * manual's values for a read-only root file system, and one server to save time: helm.test.mjs installs three.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { blocksOf } from '../harness/printed-commands.mjs';
import { eventually, root } from '../harness/program.mjs';
import { commandsUnder, runInCluster } from './guide.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { isReady } from './release.mjs';

const WAIT_MS_MAX = 280_000;
const restrict = (namespace) => `kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted\n`;

/** @param {string} page @param {string} heading @returns {string} the first YAML block after the heading */
const yamlOf = (page, heading) =>
  /```yaml\n([^]*?)```/.exec(readFileSync(join(root, 'docs', page), 'utf8').split(`# ${heading}\n`)[1])[1];

describe('the Kubernetes pages in sequence', { skip: whyNoKubernetes() }, () => {
  let cluster;
  const run = (...parts) => runInCluster(cluster, parts.join('\n'));
  const until = (what, isMet) =>
    eventually(what, async () => (await isMet()) || assert.fail(cluster.trouble()), WAIT_MS_MAX, 500);

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    const values = join(cluster.folder, 'hardened.yaml');
    writeFileSync(values, yamlOf('kubernetes/helm.md', 'Pod security'));
    await run(
      `HELM_FLAGS='-f ${values} --set server.ha.replicas=1'`,
      'kubectl create namespace vault',
      restrict('vault'),
      commandsUnder('Install the chart').replace("readyReplicas}'=3", "readyReplicas}'=1"),
    );
    await until('the server and the injector are ready', async () => {
      const { items } = await cluster.must('GET', '/api/v1/namespaces/vault/pods');
      return items.filter(isReady).length === 2;
    });
  });
  after(() => cluster?.stop());

  it('injects a secret into a restricted pod, with the role of the tutorial', async () => {
    const output = await run(
      commandsUnder('Log in', 'Grant a service account access', 'Read the secret from a pod'),
      restrict('shop'),
      ...blocksOf('kubernetes/injector.md', 'Example'),
    );
    assert.match(output, /\npassword=first-password\s*$/);
  });

  it("runs the chart's test in the restricted namespace", () => run('command helm -n vault test vault'));

  it('syncs the secret with the operator', async () => {
    await run(...blocksOf('kubernetes/operator.md', 'Setup'), 'kubectl wait --for=condition=established crd --all');
    await cluster.apply(yamlOf('kubernetes/operator.md', 'Syncing secrets'));
    const { body } = await until('the Secret exists', async () => {
      const response = await cluster.ask('GET', '/api/v1/namespaces/shop/secrets/app');
      return response.status === 200 && response;
    });
    assert.equal(atob(body.data.PASSWORD), 'first-password');
  });

  for (const [page, policy] of [
    ['cert-manager', 'shop-issuer'],
    ['external-secrets', 'shop-secrets'],
    ['vault-secrets-operator', 'shop-sync'],
  ])
    it(`prepares Coffer for ${page}, with the CLI of the tutorial`, async () => {
      const blocks = blocksOf(`kubernetes/${page}.md`, 'Setup').filter((block) => block.startsWith('coffer '));
      const output = await run(commandsUnder('Log in'), ...blocks, `coffer policy read ${policy}`);
      assert.match(output, /^path ".*capabilities/m);
    });
});
