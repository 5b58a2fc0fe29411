/** The operator and the CSI provider, with the resources of the document in a real cluster (e2e/kubernetes). */
import { spawn } from 'node:child_process';
import { appendFileSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SECRET_PROVIDER_CLASSES, secretVolumes } from '../../kubernetes/secret-volumes.mjs';
import { freePort, root } from '../../harness/program.mjs';
import { until } from '../services.mjs';
import { hold } from './common.mjs';

const SECONDS = 240;

/** A program of Coffer for Kubernetes, as administrator. It ends with the sandbox. */
async function startProgram(t, name, flags = []) {
  const log = openSync(t.services.at(`${name}.log`), 'a');
  const health = `127.0.0.1:${await freePort()}`;
  spawn(join(root, `apps/${name}/bin/coffer-${name}`), [...flags, `-health-addr=${health}`], {
    stdio: ['ignore', log, log],
    env: { ...t.env, KUBECONFIG: t.services.cluster.control.kubeconfig },
  });
  await until(`${name} to be ready`, async () => (await fetch(`http://${health}/health/ready`)).ok, SECONDS);
}

/** A namespace and the like may be there already. */
const made = (t, path, body) => t.services.cluster.ask('POST', path, { body });

// ---------------------------------------------------------------- the operator

const SERVICE = '/apis/vault.security.coreos.com/v1alpha1/namespaces/vault/vaultservices/vault-cluster';
const PAIR = {
  'tls.crt: # base64 encoded certificate': 'host.pem',
  'tls.key: # base64 encoded private key': 'host.key',
};

export async function startOperator(t) {
  const { cluster } = t.services;
  await cluster.apply(readFileSync(join(root, 'deploy/operator/crds.yaml'), 'utf8'));
  await made(t, '/api/v1/namespaces', { metadata: { name: 'vault' } });
  await startProgram(t, 'operator');
}

export const operatorParts = [
  {
    part: 'resources',
    expect: 'kubectl apply takes them, once the Secrets have a certificate',
    check: async (t) => {
      let { text } = t.item;
      for (const [from, file] of Object.entries(PAIR)) {
        const value = readFileSync(t.services.at(file)).toString('base64');
        text = text.replaceAll(from, `${from.split(' ')[0]} ${value}`);
        t.replaced(from, value, 'the document leaves it to the reader');
      }
      await t.services.cluster.apply(text);
    },
  },
  {
    part: 'cluster',
    expect: 'the operator makes three nodes with this certificate, these resources, and their data in Consul',
    check: async (t) => {
      const { cluster } = t.services;
      const status = await until(
        'a status',
        async () =>
          (await cluster.must('GET', SERVICE)).status?.conditions && (await cluster.must('GET', SERVICE)).status,
        SECONDS,
      );
      const accepted = status.conditions.find(({ type }) => type === 'Accepted');
      hold(accepted?.status === 'True', `${accepted?.reason}: ${accepted?.message}`);
      const set = await cluster.must('GET', '/apis/apps/v1/namespaces/vault/statefulsets/vault-cluster');
      hold(set.spec.replicas === 3, `there are ${set.spec.replicas} nodes`);
      const { containers, securityContext, volumes } = set.spec.template.spec;
      hold(containers[0].resources.limits.memory === '512Mi', JSON.stringify(containers[0].resources));
      hold(securityContext.runAsUser === 65534, JSON.stringify(securityContext));
      hold(
        volumes.some(({ secret }) => secret?.secretName === 'vault-server-tls'),
        JSON.stringify(volumes),
      );
      const { data } = await cluster.must('GET', '/api/v1/namespaces/vault/configmaps/vault-cluster-config');
      const { storage } = JSON.parse(data['coffer.json']);
      hold(storage.consul?.address === 'consul:8500' && storage.consul.path === 'vault/', JSON.stringify(storage));
      await until(
        'three pods',
        async () => {
          const pods = await cluster.must(
            'GET',
            '/api/v1/namespaces/vault/pods?labelSelector=vault_cluster=vault-cluster',
          );
          return pods.items.length === 3;
        },
        SECONDS,
      );
    },
  },
];

// ---------------------------------------------------------------- the CSI provider

const ACCOUNTS = '/api/v1/namespaces/default/serviceaccounts';

/** What the class takes for granted: the driver, a server that knows the cluster, a role for the application. */
export async function prepareSecrets(t) {
  const { cluster } = t.services;
  const ask = async (path, body) => {
    const { status } = await t.api('POST', path, { body });
    hold(status < 300, `${path} answers ${status}`);
  };
  appendFileSync('/etc/hosts', '\n127.0.0.1 vault.vault\n');
  await cluster.apply(SECRET_PROVIDER_CLASSES);
  for (const name of ['myapp', 'reviewer']) await made(t, ACCOUNTS, { metadata: { name } });
  await cluster.must('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    body: {
      metadata: { name: 'reviewer' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'system:auth-delegator' },
      subjects: [{ kind: 'ServiceAccount', name: 'reviewer', namespace: 'default' }],
    },
  });
  const { status } = await cluster.must('POST', `${ACCOUNTS}/reviewer/token`, { body: { spec: {} } });
  await ask('sys/mounts/secret', { type: 'kv-v2' });
  await ask('secret/data/myapp/config', { data: { database_password: 'a password', api_key: 'a key' } });
  await ask('sys/policies/acl/myapp', { policy: 'path "secret/data/myapp/*" { capabilities = ["read"] }' });
  await ask('sys/auth/kubernetes', { type: 'kubernetes' });
  await ask('auth/kubernetes/config', {
    kubernetes_host: cluster.control.url,
    kubernetes_ca_cert: cluster.control.caPem,
    token_reviewer_jwt: status.token,
  });
  await ask('auth/kubernetes/role/myapp', {
    bound_service_account_names: 'myapp',
    bound_service_account_namespaces: 'default',
    token_policies: 'myapp',
  });
  const socket = t.services.at('vault.sock');
  await startProgram(t, 'csi-provider', [`-endpoint=${socket}`]);
  const program = await t.fetched('csi');
  cluster.kubelet.volumes = { ...cluster.kubelet.volumes, csi: secretVolumes(() => cluster, socket, { program }) };
}

/** The pod has both secrets, as files and as variables. */
export async function mountedSecrets(t) {
  const { cluster } = t.services;
  const own = 'image: myapp:latest';
  const runs = `${own}\n        command: [sleep, infinity]`;
  t.replaced(own, runs, "the application is the reader's own");
  await cluster.apply(t.item.text.replace(own, runs));
  const name = await until(
    'a running pod',
    async () => {
      const { items } = await cluster.must('GET', '/api/v1/namespaces/default/pods?labelSelector=app=myapp');
      return items.find(({ status }) => status.phase === 'Running')?.metadata.name;
    },
    SECONDS,
  );
  const script = 'cat /mnt/secrets/database-password /mnt/secrets/api-key; printf "%s" "$DATABASE_PASSWORD" "$API_KEY"';
  const { stdout } = cluster.kubelet.pod('default', name).container('myapp').exec(['sh', '-c', script]);
  hold(stdout === 'a passworda keya passworda key', `the pod has ${JSON.stringify(stdout)}`);
}
