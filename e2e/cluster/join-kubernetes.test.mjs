/** The built server finds its cluster by the labels of pods. The Kubernetes API is a mock. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';

const PODS = { kind: 'PodList', items: [{ status: { phase: 'Running', podIP: '127.0.0.1' } }] };
const CREDENTIAL = { kind: 'ExecCredential', status: { token: 'from-exec' } };

const kubeconfigOf = (server) => ({
  clusters: [{ name: 'test', cluster: { server, 'insecure-skip-tls-verify': true } }],
  users: [{ name: 'test', user: { exec: { command: 'echo', args: [JSON.stringify(CREDENTIAL)] } } }],
  contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  'current-context': 'test',
});

it('auto_join lists pods with the credentials of a kubeconfig, and joins one', async (t) => {
  const requests = [];
  const api = createServer(({ url, headers }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://api');
    requests.push([pathname, searchParams.get('labelSelector'), headers.authorization]);
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(PODS));
  });
  await once(api.listen(0, '127.0.0.1'), 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'coffer-pods-'));
  t.after(() => {
    api.close();
    rmSync(folder, { recursive: true });
  });
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(kubeconfig, JSON.stringify(kubeconfigOf(`http://127.0.0.1:${api.address().port}`)));

  let first;
  const storage = (node) => {
    first ??= node;
    return `storage "raft" {
      path    = "${node.folder}"
      node_id = "${node.id}"
      retry_join {
        auto_join        = "provider=k8s namespace=bank label_selector=coffer kubeconfig=${kubeconfig}"
        auto_join_scheme = "http"
        auto_join_port   = ${first.apiPort}
      }
    }`;
  };
  const cluster = await Cluster.start({ nodes: 2, storage });
  t.after(() => cluster.stop());

  const { servers } = (await cluster.must('GET', 'sys/storage/raft/configuration')).data.config;
  assert.deepEqual(
    servers.map(({ node_id }) => node_id),
    ['node-1', 'node-2'],
  );
  assert.deepEqual(requests[0], ['/api/v1/namespaces/bank/pods', 'coffer', 'Bearer from-exec']);
});
