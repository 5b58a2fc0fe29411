/** The auth method and the secrets engine against a real API server of Kubernetes. There are no pods: the server gives out tokens all the same. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { runKubernetes } from '../../libs/testing/dist/databases/index.js';
import { call, startDevServer } from '../harness/cluster.mjs';
import { eventually, root } from '../harness/program.mjs';

const RBAC = 'rbac.authorization.k8s.io';
const NO_SOURCE = { service_account_name: '', kubernetes_role_name: '', generated_role_rules: '' };

describe('a real Kubernetes', () => {
  let cluster;
  let server;

  async function made(path, body) {
    const { status, body: answer } = await cluster.ask('POST', path, { body });
    assert.equal(status, 201, JSON.stringify(answer));
    return answer;
  }

  const makeAccount = (namespace, name) =>
    made(`/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name } });

  async function tokenOf(namespace, name, audiences) {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
    return (await made(path, { spec: { audiences, expirationSeconds: 600 } })).status.token;
  }

  const bind = (role, name) =>
    made(`/apis/${RBAC}/v1/clusterrolebindings`, {
      metadata: { name: `${name}-${role.replaceAll(':', '-')}` },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [{ kind: 'ServiceAccount', name, namespace: 'default' }],
    });

  const ask = (path, body, token = 'root') => call(server.url, 'POST', path, { body, token });
  const login = (jwt, role = 'app') => ask('auth/kubernetes/login', { role, jwt }, '');

  before(async () => {
    cluster = await runKubernetes();
    server = await startDevServer();
    await made('/api/v1/namespaces', { metadata: { name: 'shop', labels: { team: 'web' } } });
    await makeAccount('shop', 'app');
    await makeAccount('default', 'reviewer');
    await bind('system:auth-delegator', 'reviewer');
    assert.equal((await ask('sys/auth/kubernetes', { type: 'kubernetes' })).status, 204);
    const config = {
      kubernetes_host: cluster.url,
      kubernetes_ca_cert: cluster.caPem,
      token_reviewer_jwt: await tokenOf('default', 'reviewer'),
    };
    assert.equal((await ask('auth/kubernetes/config', config)).status, 204);
    const role = { bound_service_account_names: 'app', bound_service_account_namespaces: 'shop', audience: 'vault' };
    assert.equal((await ask('auth/kubernetes/role/app', role)).status, 204);
  });

  after(async () => {
    await server?.stop();
    await cluster?.remove();
  });

  it('lets a service account in by a token for us, and by no other', async () => {
    const { status, body } = await login(await tokenOf('shop', 'app', ['vault']));
    assert.deepEqual([status, body.auth?.metadata.service_account_name], [200, 'app'], JSON.stringify(body));
    assert.equal((await login(await tokenOf('shop', 'app'))).status, 403);
    const forged = (await tokenOf('shop', 'app', ['vault'])).replace(/.{8}$/, 'AAAAAAAA');
    assert.deepEqual((await login(forged)).body.errors, ['permission denied']);
    await makeAccount('shop', 'other');
    assert.equal((await login(await tokenOf('shop', 'other', ['vault']))).status, 403);
  });

  it('goes by the labels of namespaces once it may read them', async () => {
    const bound_service_account_namespace_selector = '{"matchLabels":{"team":"web"}}';
    await ask('auth/kubernetes/role/web', {
      bound_service_account_names: '*',
      bound_service_account_namespace_selector,
    });
    const token = await tokenOf('shop', 'app');
    assert.deepEqual((await login(token, 'web')).body.errors, ['namespace not authorized']);
    const rules = [{ apiGroups: [''], resources: ['namespaces'], verbs: ['get'] }];
    await made(`/apis/${RBAC}/v1/clusterroles`, { metadata: { name: 'reads-namespaces' }, rules });
    await bind('reads-namespaces', 'reviewer');
    await eventually('the new right holds', async () => (await login(token, 'web')).status === 200);
  });

  it('renews no login of a service account that is gone, or was made anew', async () => {
    const { body } = await login(await tokenOf('shop', 'app', ['vault']));
    const renew = () => ask('auth/token/renew-self', {}, body.auth.client_token);
    assert.equal((await renew()).status, 200);
    await cluster.ask('DELETE', '/api/v1/namespaces/shop/serviceaccounts/app');
    // The API server remembers for ten seconds that a token was good.
    await eventually('the token is known as gone', async () => (await renew()).status === 403);
    await makeAccount('shop', 'app');
    assert.equal((await renew()).status, 403);
    assert.equal((await login(await tokenOf('shop', 'app', ['vault']))).status, 200);
  });

  describe('with the secrets engine', () => {
    const PODS = '/api/v1/namespaces/shop/pods';
    const reads = [{ apiGroups: [''], resources: ['pods'], verbs: ['list'] }];
    const statusFor = async (token, path) => (await cluster.ask('GET', path, { token })).status;
    const namesOf = async (path) => (await cluster.ask('GET', path)).body.items.map(({ metadata }) => metadata.name);
    const FOLDERS = [`/apis/${RBAC}/v1/namespaces/shop/roles`, `/apis/${RBAC}/v1/namespaces/shop/rolebindings`];
    const objects = async () => Promise.all([...FOLDERS, '/api/v1/namespaces/shop/serviceaccounts'].map(namesOf));

    before(async () => {
      const manual = readFileSync(join(root, 'docs/secrets/kubernetes.md'), 'utf8');
      const { rules } = parse(/```yaml\n(.*?)```/s.exec(manual)[1]);
      // The manual adds this for selectors.
      rules.push({ apiGroups: [''], resources: ['namespaces'], verbs: ['get'] });
      await made(`/apis/${RBAC}/v1/clusterroles`, { metadata: { name: 'issues-tokens' }, rules });
      await made(`/apis/${RBAC}/v1/clusterroles`, { metadata: { name: 'lists-pods' }, rules: reads });
      await makeAccount('default', 'engine');
      await makeAccount('shop', 'existing');
      await bind('issues-tokens', 'engine');
      await ask('sys/mounts/kubernetes', { type: 'kubernetes' });
      const service_account_jwt = await tokenOf('default', 'engine');
      const config = { kubernetes_host: cluster.url, kubernetes_ca_cert: cluster.caPem, service_account_jwt };
      assert.equal((await ask('kubernetes/config', config)).status, 204);
    });

    async function credentialsBy(role) {
      const allowed_kubernetes_namespace_selector = '{"matchLabels":{"team":"web"}}';
      await ask('kubernetes/roles/r', { allowed_kubernetes_namespace_selector, ...NO_SOURCE, ...role });
      return eventually('the engine has its rights', async () => {
        const { status, body } = await ask('kubernetes/creds/r', { kubernetes_namespace: 'shop', ttl: '10m' });
        assert.equal(status, 200, JSON.stringify(body));
        return body;
      });
    }

    for (const [name, role] of Object.entries({
      'generated rules': { generated_role_rules: JSON.stringify({ rules: reads }) },
      'an existing ClusterRole': { kubernetes_role_name: 'lists-pods', kubernetes_role_type: 'ClusterRole' },
    }))
      it(`issues a token with ${name}, by the rights that the manual names, and revokes all it created`, async () => {
        const former = await objects();
        const { data, lease_id } = await credentialsBy(role);
        const token = data.service_account_token;
        await eventually('the token lists pods', async () => (await statusFor(token, PODS)) === 200);
        assert.equal(await statusFor(token, '/api/v1/namespaces/shop/secrets'), 403);
        assert.equal(await statusFor(token, '/api/v1/namespaces/default/pods'), 403);
        assert.equal((await ask('sys/leases/revoke', { lease_id, sync: true })).status, 204);
        assert.deepEqual(await objects(), former);
        await eventually('the token has no access', async () => (await statusFor(token, PODS)) !== 200);
      });

    it('revokes a lease after the mount was pointed to another cluster', async (t) => {
      const other = await runKubernetes();
      t.after(() => other.remove());
      const pointTo = ({ url, caPem }, service_account_jwt) =>
        ask('kubernetes/config', { kubernetes_host: url, kubernetes_ca_cert: caPem, service_account_jwt });
      const { data, lease_id } = await credentialsBy({ generated_role_rules: JSON.stringify({ rules: reads }) });
      const revoke = () => ask('sys/leases/revoke', { lease_id, sync: true });
      const hasAccess = async () => (await statusFor(data.service_account_token, PODS)) === 200;

      await eventually('the token lists pods', hasAccess);
      await pointTo(other, other.adminToken);
      const revoked = await revoke();
      await pointTo(cluster, await tokenOf('default', 'engine'));
      assert.deepEqual([revoked.status, revoked.headers.get('x-coffer-warning')], [204, null]);
      await eventually('the token has no access', async () => !(await hasAccess()));
    });

    it('issues a token of an existing service account, and leaves the account', async () => {
      const { data, lease_id } = await credentialsBy({ service_account_name: 'existing' });
      const review = await made('/apis/authentication.k8s.io/v1/tokenreviews', {
        spec: { token: data.service_account_token },
      });
      assert.equal(review.status.user.username, 'system:serviceaccount:shop:existing');
      assert.equal((await ask('sys/leases/revoke', { lease_id, sync: true })).status, 204);
      assert.ok((await objects())[2].includes('existing'));
    });
  });

  it('says so when the API server is away, and serves all else', async () => {
    const token = await tokenOf('shop', 'app', ['vault']);
    await cluster.program.end();
    const { status, body } = await login(token);
    assert.equal(status, 403);
    assert.match(body.errors.join(), /failed to verify the service account with the Kubernetes API server/);
    assert.equal((await ask('secret/data/a', { data: { a: 1 } })).status, 200);
  });
});
