/** Has pods of a cluster log in to a server. */
import assert from 'node:assert/strict';
import { call } from '../harness/cluster.mjs';

/**
 * Makes the service account `app` in the namespace, which may read `secret/data/app` by the role `app`, and a reviewer.
 *
 * @param {import('./kubernetes.mjs').Kubernetes} cluster
 * @param {{url: string}} server a development server that pods can reach
 * @param {object} secret what `secret/data/app` holds
 */
export async function letPodsIn(cluster, server, namespace, secret) {
  const ask = async (path, body) => {
    const answer = await call(server.url, 'POST', path, { token: 'root', body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
  };
  const account = (name) => ({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace } });
  const binding = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'reviews' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'system:auth-delegator' },
    subjects: [{ kind: 'ServiceAccount', name: 'reviewer', namespace }],
  };
  const items = [account('app'), account('reviewer'), binding];
  await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/reviewer/token`;
  const { status } = await cluster.must('POST', path, { body: { spec: { expirationSeconds: 7200 } } });
  await ask('secret/data/app', { data: secret });
  await ask('sys/policies/acl/app', { policy: 'path "secret/data/app" { capabilities = ["read"] }' });
  await ask('sys/auth/kubernetes', { type: 'kubernetes' });
  await ask('auth/kubernetes/config', {
    kubernetes_host: cluster.control.url,
    kubernetes_ca_cert: cluster.control.caPem,
    token_reviewer_jwt: status.token,
  });
  await ask('auth/kubernetes/role/app', {
    bound_service_account_names: 'app',
    bound_service_account_namespaces: namespace,
    token_policies: ['app'],
  });
}
