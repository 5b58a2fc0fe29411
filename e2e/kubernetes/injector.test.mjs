/**
 * The injector as the API server calls it, with the rights that the chart gives it and no others: a job gets its secret
 * as a file, and ends.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ServerProcess, startDevServer } from '../harness/cluster.mjs';
import { eventually, freePort, root } from '../harness/program.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { letPodsIn } from './logins.mjs';

const CHART = join(root, 'helm');
const RIGHTS = ['serviceaccount', 'clusterrole', 'clusterrolebinding'].flatMap((name) => [
  '-s',
  `templates/injector-${name}.yaml`,
]);
/** The only one that the chart lets it change. */
const WEBHOOK = 'vault-agent-injector-cfg';
const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations';

describe('the injector', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let server;
  let injector;

  const job = (name, annotations) =>
    cluster.apply(
      JSON.stringify({
        apiVersion: 'batch/v1',
        kind: 'Job',
        metadata: { name, namespace: 'shop' },
        spec: {
          backoffLimit: 0,
          template: {
            metadata: {
              annotations: Object.fromEntries(
                Object.entries(annotations).map(([key, value]) => [`vault.hashicorp.com/${key}`, value]),
              ),
            },
            spec: {
              restartPolicy: 'Never',
              serviceAccountName: 'app',
              containers: [
                {
                  name: 'work',
                  image: 'work:1',
                  command: ['grep', '-q', 'password: hunter2', '/vault/secrets/db.txt'],
                },
              ],
            },
          },
        },
      }),
    );

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    server = await startDevServer({ host: cluster.network.address });
    await cluster.must('POST', '/api/v1/namespaces', { body: { metadata: { name: 'shop' } } });
    await letPodsIn(cluster, server, 'shop', { password: 'hunter2' });
    const { address } = cluster.network;
    const port = await freePort();
    await cluster.must('POST', WEBHOOKS, {
      body: {
        metadata: { name: WEBHOOK },
        webhooks: [
          {
            name: 'injector.coffer.test',
            clientConfig: { url: `https://${address}:${port}/mutate` },
            rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }],
            sideEffects: 'None',
            admissionReviewVersions: ['v1', 'v1beta1'],
            failurePolicy: 'Fail',
          },
        ],
      },
    });
    const rights = await cluster.run('helm', [
      'template',
      'vault',
      CHART,
      '-n',
      'shop',
      '--set=global.tlsDisable=true',
      ...RIGHTS,
    ]);
    assert.equal(rights.code, 0, rights.stderr);
    await cluster.apply(rights.stdout);
    injector = new ServerProcess(
      [
        join(root, 'apps/injector/bin/coffer-injector'),
        `-listen=${address}:${port}`,
        `-tls-auto=${WEBHOOK}`,
        `-tls-auto-hosts=${address}`,
        `-vault-address=${server.url}`,
      ],
      join(cluster.folder, 'injector.log'),
      { KUBECONFIG: await cluster.kubeconfigOf('shop', 'vault-agent-injector') },
    );
    await eventually('the API server knows whom to trust', async () => {
      const { webhooks } = await cluster.must('GET', `${WEBHOOKS}/${WEBHOOK}`);
      return webhooks[0].clientConfig.caBundle;
    });
  });

  after(async () => {
    await injector?.end();
    await server?.stop();
    await cluster?.stop();
  });

  it('gives a job its secret, and lets it end', async () => {
    await job('good', { 'agent-inject': 'true', role: 'app', 'agent-inject-secret-db.txt': 'secret/data/app', ...MAP });
    await eventually('the job is done', async () => {
      const { status } = await cluster.must('GET', '/apis/batch/v1/namespaces/shop/jobs/good');
      assert.notEqual(status.failed, 1);
      return status.succeeded === 1;
    });
  });

  it('keeps out a pod that asks for what cannot be, and says why', async () => {
    await job('bad', { 'agent-inject': 'true', 'agent-inject-secret-db.txt': 'secret/data/app' });
    await eventually('it is told', async () => {
      const { items } = await cluster.must('GET', '/api/v1/namespaces/shop/events');
      return items.some(({ message }) => /vault.hashicorp.com\/role: expected the role/.test(message));
    });
  });
});

/** The usual template writes the members of KV version 2 as they come: this one takes those of the secret. */
const MAP = {
  'agent-inject-template-db.txt':
    '{{ with secret "secret/data/app" }}{{ range $k, $v := .Data.data }}{{ $k }}: {{ $v }}\n{{ end }}{{ end }}',
};
