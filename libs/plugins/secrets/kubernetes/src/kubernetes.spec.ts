import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PodFiles } from '@coffer/kubernetes-api';
import type { NodeIdentity } from '@coffer/sdk';
import { describeEngine, openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import { FakeCluster, STEWARD } from './cluster.fixture.ts';
import { KubernetesEngine } from './kubernetes.engine.ts';

const RULES = 'rules:\n- apiGroups: [""]\n  resources: [pods]\n  verbs: [get, list]\n';
const WEB = { allowed_kubernetes_namespaces: 'apps', service_account_name: 'web', token_default_ttl: '10m' };
const MADE = { allowed_kubernetes_namespaces: '*', generated_role_rules: RULES };

let cluster: FakeCluster;
let url: string;
const engines: OpenEngine[] = [];

beforeEach(async () => {
  cluster = new FakeCluster();
  cluster.put('/api/v1/namespaces/apps/serviceaccounts/web');
  url = await cluster.listen();
});
afterEach(async () => {
  for (const engine of engines.splice(0)) await engine.close();
  cluster.close();
});

const configure = (engine: OpenEngine): Promise<unknown> =>
  engine.update('config', { kubernetes_host: url, service_account_jwt: STEWARD, disable_local_ca_jwt: true });

async function open(options: EngineOptions = {}): Promise<OpenEngine> {
  const engine = await openEngine(new KubernetesEngine(), options);
  engines.push(engine);
  await configure(engine);
  return engine;
}

describeEngine('kubernetes', new KubernetesEngine(), {
  prepare: async (engine) => {
    await configure(engine);
    await engine.update('roles/plain', WEB);
  },
});

describe('tokens of a service account that is there', () => {
  it("are never those of the mount's own account, but of its namesake in another namespace", async () => {
    const engine = await open();
    for (const namespace of ['coffer', 'apps']) cluster.put(`/api/v1/namespaces/${namespace}/serviceaccounts/steward`);
    const role = { service_account_name: 'steward', allowed_kubernetes_namespaces: 'coffer' };
    await expect(engine.update('roles/own', role)).rejects.toThrow("coffer/steward is the mount's own account");
    await engine.update('roles/own', { ...role, allowed_kubernetes_namespaces: '*' });
    await expect(engine.update('creds/own', { kubernetes_namespace: 'coffer' })).rejects.toThrow("mount's own account");
    expect(cluster.tokenSpecs).toEqual([]);
    const other = await engine.update('creds/own', { kubernetes_namespace: 'apps' });
    expect(other?.data).toMatchObject({ service_account_namespace: 'apps' });
  });

  it('live as long as their lease, for the audiences of the role or of the request', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('roles/web', { ...WEB, token_default_audiences: 'vault' });
    const answer = await engine.update('creds/web', {});
    expect(answer?.data).toMatchObject({ service_account_name: 'web', service_account_namespace: 'apps' });
    expect(answer?.secret).toMatchObject({ ttlSeconds: 600, renewable: false });
    await engine.update('creds/web', { kubernetes_namespace: 'apps', ttl: '20m', audiences: 'a,b' });
    expect(cluster.tokenSpecs).toEqual([
      { audiences: ['vault'], expirationSeconds: 600 },
      { audiences: ['a', 'b'], expirationSeconds: 1200 },
    ]);
    await engine.revoke(answer);
    expect(cluster.kinds).toEqual(['serviceaccounts']);
  });

  it('are capped with a warning, by the role and by the cluster', async () => {
    const engine = await open();
    await engine.update('roles/web', { ...WEB, token_max_ttl: '1h' });
    const byRole = await engine.update('creds/web', { ttl: '9h' });
    expect(byRole?.secret?.ttlSeconds).toBe(3600);
    expect(engine.warnings).toHaveLength(1);
    cluster.tokenSecondsMax = 700;
    const byCluster = await engine.update('creds/web', { ttl: '30m' });
    expect(byCluster?.secret?.ttlSeconds).toBe(700);
    expect(engine.warnings).toHaveLength(1);
  });

  it('are made in allowed namespaces only, by name or by label', async () => {
    const engine = await open();
    const refused = /^kubernetes_namespace '.*' is not present in role's allowed_kubernetes_namespaces/;
    cluster.put('/api/v1/namespaces/shop', { team: 'web', tier: 'front' });
    cluster.put('/api/v1/namespaces/bank', { team: 'money' });
    cluster.put('/api/v1/namespaces/shop/serviceaccounts/web');
    await engine.update('roles/web', {
      ...WEB,
      allowed_kubernetes_namespace_selector:
        '{"matchLabels":{"team":"web"},"matchExpressions":[{"key":"tier","operator":"In","values":["front"]}]}',
    });
    const answer = await engine.update('creds/web', { kubernetes_namespace: 'shop' });
    expect(answer?.data?.service_account_namespace).toBe('shop');
    await expect(engine.update('creds/web', { kubernetes_namespace: 'bank' })).rejects.toThrow(refused);
    await expect(engine.update('creds/web', {})).rejects.toThrow("'kubernetes_namespace' is required");
    await engine.update('roles/all', { ...WEB, allowed_kubernetes_namespaces: '*' });
    for (const name of ['..', 'apps/serviceaccounts/x', 'a'.repeat(64)])
      await expect(engine.update('creds/all', { kubernetes_namespace: name })).rejects.toThrow(refused);
  });

  it('are refused in the words of the cluster', async () => {
    const engine = await open();
    await engine.update('roles/absent', { ...WEB, service_account_name: 'absent' });
    await expect(engine.update('creds/absent')).rejects.toMatchObject({
      status: 400,
      message: 'failed to create a service account token for apps/absent: serviceaccounts "absent" not found',
    });
    await engine.update('config', { service_account_jwt: 'out of date' });
    await expect(engine.update('creds/absent')).rejects.toMatchObject({ status: 500 });
    cluster.close();
    await expect(engine.update('creds/absent')).rejects.toMatchObject({ code: 'outside-failed' });
  });
});

describe('accounts that are made for a token', () => {
  it('have a role with the rules, and end with the lease', async () => {
    const engine = await open({ conflicts: true });
    await engine.update('roles/made', { ...MADE, extra_labels: 'team=web', extra_annotations: 'a=b' });
    const answer = await engine.update('creds/made', { kubernetes_namespace: 'apps' });
    const name = String(answer?.data?.service_account_name);
    expect(name).toMatch(/^v-[a-z0-9-]+-made-\d+-[a-z0-9]+$/);
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/apps';
    const role = cluster.objects.get(`${rbac}/roles/${name}`);
    const uid = role?.metadata.uid;
    const labels = { team: 'web', 'app.kubernetes.io/managed-by': 'coffer' };
    expect(role).toMatchObject({
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get', 'list'] }],
      metadata: { labels, annotations: { a: 'b' } },
    });
    expect(cluster.objects.get(`${rbac}/rolebindings/${name}`)).toMatchObject({
      subjects: [{ kind: 'ServiceAccount', name, namespace: 'apps' }],
      roleRef: { kind: 'Role', name },
      metadata: { ownerReferences: [{ kind: 'Role', name, uid }] },
    });
    expect(cluster.objects.get(`/api/v1/namespaces/apps/serviceaccounts/${name}`)).toMatchObject({
      metadata: { labels, ownerReferences: [{ uid }] },
    });
    await engine.revoke(answer);
    await engine.revoke(answer);
    expect(cluster.kinds).toEqual(['serviceaccounts']);
  });

  it('are bound in all namespaces only if their role allows them all', async () => {
    const engine = await open();
    const role = { kubernetes_role_name: 'admin', kubernetes_role_type: 'ClusterRole' };
    await engine.update('roles/admin', { ...role, allowed_kubernetes_namespaces: 'apps' });
    const bindEverywhere = () =>
      engine.update('creds/admin', { kubernetes_namespace: 'apps', cluster_role_binding: true });
    await expect(bindEverywhere()).rejects.toThrow(/^cluster_role_binding: .*allowed_kubernetes_namespaces/);
    expect(cluster.kinds).toEqual(['serviceaccounts']);
    await engine.update('roles/admin', { allowed_kubernetes_namespaces: '*' });
    await bindEverywhere();
    expect(cluster.kinds).toContain('clusterrolebindings');
  });

  it('are bound to a role that is there, in one namespace or in all', async () => {
    const engine = await open();
    const edit = { allowed_kubernetes_namespaces: '*', kubernetes_role_name: 'edit' };
    await engine.update('roles/edit', { ...edit, kubernetes_role_type: 'clusterrole' });
    const answer = await engine.update('creds/edit', { kubernetes_namespace: 'apps', cluster_role_binding: true });
    expect(cluster.kinds).toEqual(['serviceaccounts', 'clusterrolebindings', 'serviceaccounts']);
    await engine.revoke(answer);
    await engine.update('roles/edit', { kubernetes_role_type: 'Role' });
    await expect(
      engine.update('creds/edit', { kubernetes_namespace: 'apps', cluster_role_binding: true }),
    ).rejects.toThrow('a ClusterRoleBinding cannot ref a Role');
    await engine.update('creds/edit', { kubernetes_namespace: 'apps' });
    expect(cluster.kinds).toEqual(['serviceaccounts', 'rolebindings', 'serviceaccounts']);
  });

  it('leave nothing behind where something fails', async () => {
    const engine = await open();
    await engine.update('roles/made', MADE);
    for (const broken of ['POST /api/v1/namespaces/apps/serviceaccounts', 'POST /apis/rbac.authorization.k8s.io']) {
      cluster.broken = [broken];
      await expect(engine.update('creds/made', { kubernetes_namespace: 'apps' })).rejects.toThrow('etcd is away');
      await engine.idle();
      expect(cluster.kinds).toEqual(['serviceaccounts']);
    }
  });

  it('leave alone what others have made under the same name', async () => {
    const engine = await open();
    await engine.update('roles/made', { ...MADE, name_template: 'fixed' });
    cluster.put('/apis/rbac.authorization.k8s.io/v1/namespaces/apps/rolebindings/fixed');
    cluster.put('/api/v1/namespaces/apps/serviceaccounts/fixed');
    await expect(engine.update('creds/made', { kubernetes_namespace: 'apps' })).rejects.toThrow('already exists');
    await engine.idle();
    expect(cluster.kinds).toEqual(['serviceaccounts', 'rolebindings', 'serviceaccounts']);
  });

  it('leave that alone, too, where the cluster is away and another node undoes the attempt', async () => {
    const engine = await open();
    await engine.update('roles/made', { ...MADE, name_template: 'web' });
    cluster.broken = [''];
    await expect(engine.update('creds/made', { kubernetes_namespace: 'apps' })).rejects.toThrow('etcd is away');
    const next = await engine.takenOver();
    engines.push(next);
    cluster.broken = [];
    await next.idle();
    await next.clock.advance(120_000);
    await next.idle();
    expect(cluster.kinds).toEqual(['serviceaccounts']);
  });

  it('take nothing from who has their name by the end of the lease', async () => {
    const engine = await open();
    await engine.update('roles/made', { ...MADE, name_template: 'again' });
    const answer = await engine.update('creds/made', { kubernetes_namespace: 'apps' });
    cluster.put('/api/v1/namespaces/apps/serviceaccounts/again');
    await engine.revoke(answer);
    expect(cluster.kinds).toEqual(['serviceaccounts', 'serviceaccounts']);
  });

  it('are removed, too, where the cluster makes them late', async () => {
    const engine = await open();
    await engine.update('roles/made', { ...MADE, name_template: 'slow' });
    cluster.broken = ['POST /api/v1/namespaces/apps/serviceaccounts'];
    await expect(engine.update('creds/made', { kubernetes_namespace: 'apps' })).rejects.toThrow('etcd is away');
    await engine.idle();
    cluster.put('/api/v1/namespaces/apps/serviceaccounts/slow');
    await engine.clock.advance(120_000);
    await engine.idle();
    expect(cluster.kinds).toEqual(['serviceaccounts']);
  });

  it('stay where an earlier attempt of their name is undone late', async () => {
    const engine = await open();
    await engine.update('roles/made', { ...MADE, name_template: 'same' });
    cluster.broken = ['POST /api/v1/namespaces/apps/serviceaccounts'];
    await expect(engine.update('creds/made', { kubernetes_namespace: 'apps' })).rejects.toThrow('etcd is away');
    await engine.idle();
    cluster.broken = [];
    const answer = await engine.update('creds/made', { kubernetes_namespace: 'apps' });
    await engine.clock.advance(120_000);
    await engine.idle();
    expect(cluster.kinds).toEqual(['serviceaccounts', 'roles', 'rolebindings', 'serviceaccounts']);
    await engine.revoke(answer);
    expect(cluster.kinds).toEqual(['serviceaccounts']);
    expect([...(await engine.stored()).keys()]).toEqual(['config', 'role/made']);
  });

  it('stay where an earlier attempt of their name is rolled back before their lease is stored', async () => {
    const engine = await open();
    await engine.update('roles/made', { ...MADE, name_template: 'same' });
    const create = () => engine.update('creds/made', { kubernetes_namespace: 'apps' });
    cluster.broken = ['POST /api/v1/namespaces/apps/serviceaccounts'];
    await expect(create()).rejects.toThrow('etcd is away');
    await engine.idle();
    cluster.broken = [];
    await engine.withSlowCommit(61_000, create);
    await engine.idle();
    expect(cluster.kinds).toEqual(['serviceaccounts', 'roles', 'rolebindings', 'serviceaccounts']);
  });

  it('are removed by a second try where the cluster is away', async () => {
    const engine = await open();
    await engine.update('roles/made', MADE);
    const answer = await engine.update('creds/made', { kubernetes_namespace: 'apps' });
    cluster.broken = ['DELETE'];
    await expect(engine.revoke(answer)).rejects.toThrow('etcd is away');
    cluster.broken = [];
    await engine.revoke(answer);
    expect(cluster.kinds).toEqual(['serviceaccounts']);
  });

  it('are removed by the next node where one has died in between', async () => {
    const engine = await open();
    await engine.update('roles/made', MADE);
    cluster.broken = ['POST /api/v1/namespaces/apps/serviceaccounts', 'DELETE'];
    await expect(engine.update('creds/made', { kubernetes_namespace: 'apps' })).rejects.toThrow('etcd is away');
    expect(cluster.kinds).toEqual(['serviceaccounts', 'roles', 'rolebindings']);
    const next = await engine.takenOver();
    engines.push(next);
    cluster.broken = [];
    await next.clock.advance(60_000);
    await next.idle();
    expect(cluster.kinds).toEqual(['serviceaccounts']);
  });
});

describe('the configuration of the cluster', () => {
  it('sends the stored token nowhere else', async () => {
    const engine = await open();
    const refused = 'service_account_jwt must be sent again';
    await expect(engine.update('config', { kubernetes_host: 'https://other.example' })).rejects.toThrow(refused);
    await engine.update('config', { kubernetes_host: 'https://other.example', service_account_jwt: 'x' });
    expect((await engine.read('config'))?.data).toEqual({
      kubernetes_host: 'https://other.example',
      kubernetes_ca_cert: '',
      disable_local_ca_jwt: true,
    });
  });

  it('can be tried', async () => {
    const engine = await open();
    expect(await engine.update('check')).toBeUndefined();
    await engine.update('config', { service_account_jwt: 'wrong' });
    await expect(engine.update('check')).rejects.toThrow('Unauthorized');
  });

  it('may be left out in a pod', async () => {
    class InPod extends KubernetesEngine {
      protected override readonly environment = {
        KUBERNETES_SERVICE_HOST: 'fd00::1',
        KUBERNETES_SERVICE_PORT_HTTPS: '443',
      };
    }
    const engine = await openEngine(new InPod());
    engines.push(engine);
    expect(await engine.read('check')).toEqual({ status: 204 });
    await engine.update('config', {});
    await engine.update('roles/web', WEB);
    await expect(engine.update('creds/web')).rejects.toThrow('[fd00::1]');
    const elsewhere = await open();
    await expect(elsewhere.read('check')).rejects.toThrow('Missing environment variables: KUBERNETES_SERVICE_HOST');
  });

  it('needs a token in a namespace: that of the pod goes to the own cluster alone, where the server allows it', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'pod-'));
    writeFileSync(join(folder, 'token'), STEWARD);
    const { hostname, port } = new URL(url);
    class InPod extends KubernetesEngine {
      protected override readonly pod = new PodFiles(folder);
      protected override readonly environment = {
        KUBERNETES_SERVICE_HOST: hostname,
        KUBERNETES_SERVICE_PORT_HTTPS: port,
      };
    }
    let nodeIdentity: NodeIdentity = 'anywhere';
    const engine = await openEngine(new InPod(), { system: { nodeIdentity: () => nodeIdentity } });
    engines.push(engine);
    await engine.update('config', { kubernetes_host: url });
    await engine.update('roles/web', WEB);
    expect(await engine.update('creds/web')).toBeDefined();
    for (nodeIdentity of ['never', 'own-places'] as const)
      await expect(engine.update('creds/web')).rejects.toThrow('service_account_jwt is required in config');
    expect(cluster.tokenSpecs).toHaveLength(1);
    // By TLS, which the cluster of this test does not speak.
    await engine.update('config', { kubernetes_host: `${hostname}:${port}/` });
    await expect(engine.update('creds/web')).rejects.toMatchObject({ code: 'outside-failed' });
    rmSync(folder, { recursive: true });
  });

  it.each([
    [{ kubernetes_host: '' }, 'kubernetes_host was unset'],
    [{ kubernetes_ca_cert: 'x' }, 'kubernetes_ca_cert holds no certificate'],
  ])('stores %j, and says what is wrong when the cluster is needed', async (fields, message) => {
    const engine = await open();
    await engine.update('config', { ...fields, service_account_jwt: 'again' });
    expect((await engine.read('config'))?.data).toMatchObject(fields);
    await expect(engine.update('check')).rejects.toThrow(message);
  });

  it('rejects a host that is no URL', async () => {
    const engine = await open();
    await expect(engine.update('config', { kubernetes_host: 'https://' })).rejects.toThrow(
      'neither a URL nor host:port',
    );
  });
});

/** To look for two that are the same, the library took minutes. */
const MANY_KEYS = Array.from({ length: 50_000 }, (_, n) => `a${String(n)}: 1\n`).join('');

it.each([
  [{ kubernetes_role_name: 'edit' }, 'one (and only one) of'],
  [{ service_account_name: '' }, 'one (and only one) of'],
  [{ allowed_kubernetes_namespaces: '' }, 'one (at least) of'],
  [{ allowed_kubernetes_namespace_selector: '{}' }, 'allowed_kubernetes_namespace_selector'],
  [{ kubernetes_role_type: 'king' }, "must be either 'Role' or 'ClusterRole'"],
  [{ token_max_ttl: 60 }, 'token_default_ttl 600s cannot be greater than token_max_ttl 60s'],
  [{ service_account_name: '', generated_role_rules: 'rules: [{}]' }, 'generated_role_rules'],
  [{ service_account_name: '', generated_role_rules: MANY_KEYS }, 'expected at most 32768 characters'],
  [{ allowed_kubernetes_namespace_selector: MANY_KEYS }, 'expected at most 32768 characters'],
  [{ name_template: '{{.Nobody}}' }, 'unable to initialize name template'],
])('refuses a role with %j', async (fields, message) => {
  const engine = await open();
  await expect(engine.update('roles/web', { ...WEB, ...fields })).rejects.toThrow(message);
});

it('revokes a service account in the cluster that has it, after a move and a deletion', async () => {
  const engine = await open({ conflicts: true });
  await engine.update('roles/made', MADE);
  const creds = await engine.update('creds/made', { kubernetes_namespace: 'apps' });
  const pointTo = (host: string) => engine.update('config', { kubernetes_host: host, service_account_jwt: STEWARD });
  const other = new FakeCluster();
  for (const path of cluster.objects.keys()) if (!path.endsWith('/web')) other.put(path);
  await pointTo(await other.listen());
  await engine.delete('config');
  await engine.revoke(creds).finally(() => other.close());
  expect([cluster.kinds, other.objects.size, engine.warnings]).toEqual([['serviceaccounts'], 3, []]);
});
