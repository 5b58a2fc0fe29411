/**
 * The operator in a cluster whose pods are real processes, with the rights of its own manifest and no others: it makes a
 * cluster of Coffer, upgrades it under load, shrinks it, refuses what cannot be, and keeps a Secret in step.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { certify } from '../../libs/testing/dist/certificates/index.js';
import { ServerProcess, call, startDevServer } from '../harness/cluster.mjs';
import { eventually, freePort, root } from '../harness/program.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { letPodsIn } from './logins.mjs';
import { ServiceLoad } from './service-load.mjs';
import { ServiceProxy } from './service-proxy.mjs';

const RESOURCE = '/apis/vault.security.coreos.com/v1alpha1/namespaces/vault/vaultservices/coffer';
const MERGE = 'application/merge-patch+json';
/** As Kubernetes does: on a busy machine the operator may lose its lease, and ends. */
const AGAIN = ['sh', '-c', 'while :; do setpriv --pdeathsig KILL "$@"; done', 'sh'];
const SUBSCRIBER = `
path "sys/events/subscribe/kv*" { capabilities = ["read"] }
path "secret/data/app" {
  capabilities          = ["read", "list", "subscribe"]
  subscribe_event_types = ["kv*"]
}`;
const base64 = (text) => Buffer.from(text).toString('base64');

describe('the operator', { skip: whyNoKubernetes() }, () => {
  let cluster;
  let operator;
  let authority;

  const manifest = (file) => readFileSync(join(root, 'deploy/operator', file), 'utf8');
  const resource = () => cluster.must('GET', RESOURCE);
  const change = (spec) => cluster.must('PATCH', RESOURCE, { body: { spec }, contentType: MERGE });
  const condition = async (type) => (await resource()).status?.conditions?.find((one) => one.type === type);
  const secret = async (name) => {
    const { data } = await cluster.must('GET', `/api/v1/namespaces/vault/secrets/${name}`);
    return Object.fromEntries(Object.entries(data ?? {}).map(([key, text]) => [key, Buffer.from(text, 'base64')]));
  };

  /** All nodes serve, by the newest configuration. */
  const isSettled = async (nodes) => {
    const { metadata, status } = await resource();
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    return (
      status?.observedGeneration === metadata.generation &&
      ready?.reason === 'AllServe' &&
      status.updatedNodes.length === nodes &&
      status.nodes === nodes
    );
  };

  /** Asks a node of the cluster, as the Service does: one that is ready. */
  async function ask(method, path, { token, body } = {}) {
    const { items } = await cluster.must('GET', '/api/v1/namespaces/vault/pods?labelSelector=vault_cluster=coffer');
    const ready = items.find(({ metadata, status }) => {
      const isReady = status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True');
      return isReady && !metadata.deletionTimestamp;
    });
    const tls = { ca: authority.certPem, servername: 'coffer.vault.svc' };
    const options = { ...tls, method, agent: false, headers: { 'x-vault-token': token } };
    const sent = request(`https://${ready.status.podIP}:8200/v1/${path}`, options).end(JSON.stringify(body));
    const [response] = await once(sent, 'response');
    return JSON.parse(Buffer.concat(await response.toArray()).toString() || '{}');
  }

  /** All members, of which each has to have a vote. */
  async function voters() {
    const token = (await secret('coffer-initial-keys'))['root-token'].toString();
    return eventually('all members vote', async () => {
      const { servers } = (await ask('GET', 'sys/storage/raft/configuration', { token })).data.config;
      return servers.every(({ voter }) => voter) && servers.map(({ node_id: id }) => id).sort();
    });
  }

  before(async () => {
    cluster = await Kubernetes.start({ secondMs: 200 });
    await cluster.apply(manifest('crds.yaml'));
    await cluster.apply(manifest('operator.yaml').replace('replicas: 2', 'replicas: 0'));
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await cluster.must('POST', '/api/v1/namespaces', { body: { metadata: { name: 'vault', labels } } });
    authority = await certify('CN=shop', { authority: true });
    const own = await certify('CN=coffer', { issuer: authority, names: [{ type: 'dns', value: '*.vault.svc' }] });
    const data = { 'tls.crt': base64(own.certPem), 'tls.key': base64(own.keyPem), 'ca.crt': base64(authority.certPem) };
    await cluster.must('POST', '/api/v1/namespaces/vault/secrets', {
      body: { metadata: { name: 'coffer-tls' }, type: 'kubernetes.io/tls', data },
    });
    operator = new ServerProcess(
      [...AGAIN, join(root, 'apps/operator/bin/coffer-operator'), `-health-addr=127.0.0.1:${await freePort()}`],
      join(cluster.folder, 'operator.log'),
      {
        KUBECONFIG: await cluster.kubeconfigOf('coffer-operator', 'coffer-operator'),
        POD_NAMESPACE: 'coffer-operator',
      },
    );
  });

  after(async () => {
    await operator?.end();
    await cluster?.stop();
  });

  it('makes a cluster that is initialised, unsealed and ready', async () => {
    await cluster.apply(`
apiVersion: vault.security.coreos.com/v1alpha1
kind: VaultService
metadata: { name: coffer, namespace: vault }
spec:
  nodes: 3
  baseImage: registry.test/coffer
  version: 0.3.0
  TLS: { static: { serverSecret: coffer-tls } }
`);
    await eventually('three nodes serve', () => isSettled(3), 280_000);
    const { status } = await resource();
    assert.equal(status.initialized, true);
    assert.equal(status.vaultStatus.standby.length, 2);
    const token = (await secret('coffer-initial-keys'))['root-token'].toString();
    await ask('POST', 'sys/mounts/secret', { token, body: { type: 'kv', options: { version: '2' } } });
    await ask('POST', 'secret/data/app', { token, body: { data: { password: 'first' } } });
    const { stdout } = await cluster.run('kubectl', ['describe', 'vaultservice', 'coffer', '-n', 'vault']);
    assert.match(stdout, /AllServe/);
  });

  it('refuses what cannot be, and leaves what runs as it is', async () => {
    const before = await cluster.must('GET', '/apis/apps/v1/namespaces/vault/statefulsets/coffer');
    await change({ TLS: { static: { serverSecret: 'none' } } });
    await eventually('it is refused', async () => (await condition('Accepted')).reason === 'SecretMissing');
    await change({ TLS: { static: { serverSecret: 'coffer-tls' } }, version: '0.0.9' });
    await eventually('it is refused', async () => (await condition('Accepted')).reason === 'DowngradeRefused');
    const config = () => cluster.must('GET', '/api/v1/namespaces/vault/configmaps/coffer-config');
    const { data } = await config();
    await change({ version: '0.3.0', backend: { consul: {} } });
    await eventually('it is refused', async () => (await condition('Accepted')).reason === 'KubernetesRefused');
    assert.deepEqual((await config()).data, data, 'a pod that restarts has its storage');
    await change({ backend: null });
    await eventually('it is followed', async () => (await condition('Accepted')).reason === 'Followed');
    await change({ nodes: 2, storage: { size: '20Gi' } });
    await eventually('it is refused', async () => (await condition('Accepted')).reason === 'KubernetesRefused');
    await change({ nodes: 3, storage: null });
    assert.deepEqual(await voters(), ['coffer-0', 'coffer-1', 'coffer-2']);
    const now = await cluster.must('GET', '/apis/apps/v1/namespaces/vault/statefulsets/coffer');
    assert.equal(now.metadata.generation, before.metadata.generation);
    const unknown = await cluster.run(
      'kubectl',
      ['apply', '-f', '-'],
      `
apiVersion: vault.security.coreos.com/v1alpha1
kind: VaultService
metadata: { name: other, namespace: vault }
spec: { node: 3, pod: { resources: { limit: { cpu: 1 } }, securityContext: { runAsUsr: 5 } } }
`,
    );
    assert.notEqual(unknown.code, 0);
    for (const field of ['node', 'pod.resources.limit', 'pod.securityContext.runAsUsr'])
      assert.ok(unknown.stderr.includes(`unknown field "spec.${field}"`), unknown.stderr);
  });

  it('has the cluster take backups, and goes on with them where another schedule is refused', async () => {
    await change({ backup: { interval: '1h', storage_type: 'local', path_prefix: '/vault/data/backups' } });
    await eventually('a backup', async () => (await condition('BackedUp'))?.reason === 'OnSchedule');
    await change({ backup: { interval: 'often' } });
    await eventually('it is refused', async () => (await condition('BackedUp')).reason === 'ScheduleRefused');
    const token = (await secret('coffer-initial-keys'))['root-token'].toString();
    const { data } = await ask('GET', 'sys/storage/raft/snapshot-auto/config/operator', { token });
    assert.equal(data.interval, 3600);
    await change({ backup: null });
  });

  it('says that the cluster does not know it, as after a restore, and is let in again by a root token', async () => {
    const keep = (name, stringData) =>
      cluster.must('PATCH', `/api/v1/namespaces/vault/secrets/${name}`, { body: { stringData }, contentType: MERGE });
    const root = String((await secret('coffer-initial-keys'))['root-token']);
    await keep('coffer-initial-keys', { 'root-token': 'of-before' });
    await keep('coffer-operator-token', { token: 'of-before' });
    await eventually('it is told', async () => (await condition('Managed'))?.reason === 'TokenRefused');
    assert.equal((await condition('Ready')).status, 'True');
    await keep('coffer-initial-keys', { 'root-token': root });
    await eventually('it has a token', async () => !(await condition('Managed')));
  });

  it('upgrades node by node, none of them while it is active, and fails no request', async () => {
    const token = (await secret('coffer-initial-keys'))['root-token'].toString();
    const logged = operator.log.length;
    const tls = { ca: authority.certPem, servername: 'coffer.vault.svc' };
    const proxy = new ServiceProxy(cluster, 'coffer', { tls });
    const load = await ServiceLoad.start(proxy, token);
    try {
      const failures = await load.during(async () => {
        await change({ version: '0.3.1' });
        await eventually('the resource is looked at', async () => (await condition('Ready')).reason === 'Updating');
        await eventually('all are of the new version', () => isSettled(3), 280_000);
      });
      load.assertNone(failures);
    } finally {
      await load.stop();
      await proxy.stop();
    }
    // On a busy machine another node may take the lead meanwhile.
    const replaced = [...operator.log.slice(logged).matchAll(/replacing a pod: .*name=(\S+) state=(\S+)/g)];
    assert.equal(new Set(replaced.map(([, name]) => name)).size, 3);
    assert.ok(!replaced.some(([, , state]) => state === 'active'), replaced.join('\n'));
    const { data } = await ask('GET', 'secret/data/app', { token });
    assert.equal(data.data.password, 'first');
  });

  it('has members leave whose pods are to end', async () => {
    await cluster.run('kubectl', ['scale', 'vaultservice', 'coffer', '-n', 'vault', '--replicas=1']);
    await eventually('one node is left', () => isSettled(1), 280_000);
    assert.deepEqual(await voters(), ['coffer-0']);
  });

  it('keeps a Secret in step with a secret, and writes no other', async () => {
    const server = await startDevServer({ host: cluster.network.address });
    try {
      await letPodsIn(cluster, server, 'vault', { password: 'first', port: 5432 });
      const synced = (name, path, when = 'refreshInterval: 5s') =>
        cluster.apply(`
apiVersion: secrets.coffer/v1alpha1
kind: SyncedSecret
metadata: { name: ${name}, namespace: vault }
spec:
  address: ${server.url}
  path: ${path}
  role: app
  serviceAccountName: app
  audience: vault
  ${when}
`);
      const reason = async (name, at = 0) => {
        const path = `/apis/secrets.coffer/v1alpha1/namespaces/vault/syncedsecrets/${name}`;
        return (await cluster.must('GET', path)).status?.conditions?.[at].reason;
      };
      await synced('app', 'secret/data/app');
      await eventually('it is in step', async () => (await reason('app')) === 'InStep');
      assert.deepEqual(Object.entries(await secret('app')).map(String), ['password,first', 'port,5432']);
      await call(server.url, 'POST', 'secret/data/app', { token: 'root', body: { data: { password: 'second' } } });
      await eventually('it follows', async () => String((await secret('app')).password) === 'second');
      assert.deepEqual(Object.keys(await secret('app')), ['password']);
      await call(server.url, 'POST', 'sys/policies/acl/app', { token: 'root', body: { policy: SUBSCRIBER } });
      await synced('told', 'secret/data/app', 'refreshInterval: 24h\n  instantUpdates: true');
      await eventually('it listens', async () => (await reason('told', 1)) === 'Listening');
      await call(server.url, 'POST', 'secret/data/app', { token: 'root', body: { data: { password: 'third' } } });
      await eventually('it is told', async () => String((await secret('told')).password) === 'third');
      await synced('coffer-tls', 'secret/data/app');
      await eventually('it is refused', async () => (await reason('coffer-tls')) === 'Refused');
      await synced('other', 'secret/data/other');
      await eventually('it is denied', async () => (await reason('other')) === 'Denied');
    } finally {
      await server.stop();
    }
  });
});
