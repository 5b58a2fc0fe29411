/**
 * Secrets as volumes. The provider runs as its manifest says, with no other rights; `secret-volumes.mjs` calls it as the
 * Secrets Store CSI driver does.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { skipWithoutGo } from '../plugins/programs.mjs';
import { eventually, root } from '../harness/program.mjs';
import { buildCsiClient } from './csi-client.mjs';
import { serveDatabaseCredentials } from './database-credentials.mjs';
import { Kubernetes, whyNoKubernetes } from './kubernetes.mjs';
import { letPodsIn } from './logins.mjs';
import { SECRET_PROVIDER_CLASSES, secretVolumes } from './secret-volumes.mjs';
import { Way } from './way.mjs';

const MACHINE = 'machine-1';
const PORT = 8200;
const SOCKETS = '/var/run/secrets-store-csi-providers';

const providerClass = (name, roleName, parameters) =>
  JSON.stringify({
    apiVersion: 'secrets-store.csi.x-k8s.io/v1',
    kind: 'SecretProviderClass',
    metadata: { name },
    spec: {
      provider: 'vault',
      parameters: {
        vaultAddress: `http://vault.vault:${PORT}`,
        roleName,
        objects: JSON.stringify([
          { objectName: 'password', secretPath: 'secret/data/myapp/config', secretKey: 'database_password' },
          { objectName: 'api-key', secretPath: 'secret/data/myapp/config', secretKey: 'api_key' },
        ]),
        ...parameters,
      },
    },
  });

const LEASED = '- { objectName: lease, secretPath: database/creds/readonly }';

buildCsiClient();

describe('the CSI provider in a cluster', { skip: whyNoKubernetes() || skipWithoutGo }, () => {
  let cluster;
  let server;
  let database;
  /** From `vault.vault:8200`. */
  let way;

  const ask = async (path, body) => {
    const answer = await call(server.url, 'POST', path, { token: 'root', body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
  };
  const write = (password) =>
    ask('secret/data/myapp/config', { data: { database_password: password, api_key: 'k-1' } });

  /** The pods of an application that are there. */
  const podsOf = (app) =>
    [...cluster.kubelet.pods.values()].filter(({ manifest }) => manifest.metadata.labels?.app === app);
  const running = (app) =>
    eventually(`a running pod of ${app}`, () => {
      const pod = podsOf(app).find(({ phase }) => phase === 'Running');
      if (!pod) throw new Error(cluster.trouble());
      return pod;
    });
  const read = (pod, file) => pod.container().exec(['cat', `/mnt/secrets/${file}`]).stdout;

  /** Starts a pod that sleeps, with a volume of the class. */
  const start = (name, secretProviderClass = 'app-secrets') =>
    cluster.must('POST', '/api/v1/namespaces/default/pods', {
      body: {
        metadata: { name, labels: { app: name } },
        spec: {
          serviceAccountName: 'myapp',
          containers: [
            {
              ...{ name, image: 'work:1', command: ['sleep', 'infinity'] },
              volumeMounts: [{ name: 'secrets', mountPath: '/mnt/secrets', readOnly: true }],
            },
          ],
          volumes: [
            {
              name: 'secrets',
              csi: { driver: 'secrets-store.csi.k8s.io', readOnly: true, volumeAttributes: { secretProviderClass } },
            },
          ],
        },
      },
    });
  const refusalOf = (name, expected) =>
    eventually(`${name} is told ${expected}`, () => {
      const said = podsOf(name)[0]?.trouble?.message ?? '';
      if (!expected.test(said)) throw new Error(`it is told "${said}"`);
      return true;
    });

  before(async () => {
    cluster = await Kubernetes.start({ machines: [MACHINE] });
    const { address } = cluster.network;
    server = await startDevServer({ host: address });
    way = new Way({ host: address, port: PORT }, server.url);
    await way.open();
    await letPodsIn(cluster, server, 'default', { password: 'first-password' });
    database = await serveDatabaseCredentials(server, isLong ? '30s' : '1h');
    await ask('sys/policies/acl/leased', { policy: 'path "database/creds/*" { capabilities = ["read"] }' });
    await write('hunter2');
    await ask('sys/policies/acl/myapp', { policy: 'path "secret/data/myapp/*" { capabilities = ["read"] }' });
    await ask('auth/kubernetes/role/myapp', {
      bound_service_account_names: 'myapp',
      bound_service_account_namespaces: 'default',
      token_policies: 'myapp,leased',
    });
    await cluster.must('POST', '/api/v1/namespaces/default/serviceaccounts', { body: { metadata: { name: 'myapp' } } });
    await cluster.must('POST', '/api/v1/namespaces', { body: { metadata: { name: 'vault' } } });
    await cluster.must('POST', '/api/v1/namespaces/vault/services', {
      body: { metadata: { name: 'vault' }, spec: { ports: [{ port: PORT }] } },
    });
    await cluster.must('POST', '/api/v1/namespaces/vault/endpoints', {
      body: { metadata: { name: 'vault' }, subsets: [{ addresses: [{ ip: address }], ports: [{ port: PORT }] }] },
    });
    const sockets = join(cluster.folder, 'providers');
    mkdirSync(sockets);
    await cluster.apply(SECRET_PROVIDER_CLASSES);
    await cluster.run('kubectl', ['wait', '--for=condition=established', 'crd', '--all']);
    cluster.kubelet.volumes = { csi: secretVolumes(() => cluster, join(sockets, 'vault.sock')) };
    const manifest = readFileSync(join(root, 'deploy/csi-provider/csi-provider.yaml'), 'utf8');
    assert.ok(manifest.includes(SOCKETS));
    await cluster.apply(manifest.replace(SOCKETS, sockets));
    await eventually('the provider is ready', () => {
      if (!podsOf('coffer-csi-provider')[0]?.isReady) throw new Error(cluster.trouble());
      return true;
    });
  });

  after(async () => {
    await cluster?.stop();
    await way?.cut();
    await server?.stop();
    await database?.program.remove();
  });

  it('gives a pod its secrets as files', async () => {
    await cluster.apply(providerClass('app-secrets', 'myapp'));
    await start('first');
    const pod = await running('first');
    assert.deepEqual([read(pod, 'password'), read(pod, 'api-key')], ['hunter2', 'k-1']);
  });

  it('mounts the example of the manual, through the agent', async () => {
    const [, example] = /```yaml\n([^]*?)```/.exec(readFileSync(join(root, 'docs/kubernetes/csi.md'), 'utf8'));
    await ask('auth/kubernetes/role/app', { audience: 'vault', bound_service_account_names: 'myapp' });
    await cluster.apply(example.replace('app-secrets, namespace: shop', 'example'));
    await start('example', 'example');
    assert.equal(read(await running('example'), 'password'), 'first-password');
  });

  const providerLog = () => podsOf('coffer-csi-provider')[0].container('provider').log;

  it('keeps the lease of a running pod', async () => {
    await cluster.apply(providerClass('leased', 'myapp', { vaultAddress: undefined, objects: LEASED }));
    await start('leased', 'leased');
    const pod = await running('leased');
    const { lease_id } = JSON.parse(read(pod, 'lease'));
    assert.match(lease_id, /^database\/creds\//);
    if (isLong)
      await eventually('the lease is renewed after its first TTL', async () => {
        const { body } = await call(server.url, 'PUT', 'sys/leases/lookup', { token: 'root', body: { lease_id } });
        return Date.parse(body.data.last_renewal) - Date.parse(body.data.issue_time) > 30_000;
      });
    const rotated = join(cluster.folder, 'rotated');
    await cluster.kubelet.volumes.csi.publish(pod.manifest.spec.volumes[0].csi, pod.manifest, rotated);
    assert.equal(JSON.parse(readFileSync(join(rotated, 'lease'))).lease_id, lease_id);
    assert.doesNotMatch(providerLog(), /the lease of/);
  });

  it('warns of a lease that bypasses the agent', async () => {
    await cluster.apply(providerClass('direct', 'myapp', { objects: LEASED }));
    await start('direct', 'direct');
    await running('direct');
    assert.match(providerLog(), /the lease of database\/creds\/readonly .* nothing renews it.*vaultAddress/);
  });

  it('names a role that does not exist', async () => {
    await cluster.apply(providerClass('unknown', 'unknown'));
    await start('unknown', 'unknown');
    await refusalOf('unknown', /InvalidArgument.*unknown/);
  });

  it('reports an unreachable server, and returns the current secret when it is back', async () => {
    await way.cut();
    await start('late');
    await refusalOf('late', /Unavailable/);
    await write('hunter3');
    await way.open();
    assert.equal(read(await running('late'), 'password'), 'hunter3');
  });

  it('serves again after a restart', async () => {
    const provider = () => podsOf('coffer-csi-provider')[0].container();
    const { restarts } = provider();
    provider().signal('SIGTERM');
    await eventually('the provider has restarted', () => provider().restarts > restarts);
    await start('next');
    assert.equal(read(await running('next'), 'api-key'), 'k-1');
  });
});
