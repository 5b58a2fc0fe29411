/** The chart and the image under a real kubelet, which applies seccomp, capabilities and memory limits. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { must } from '../harness/call.mjs';
import { eventually } from '../harness/program.mjs';
import { CHART, isReady } from '../kubernetes/release.mjs';
import { GuestCluster } from './cluster.mjs';
import { WAIT_MS_MAX } from './guest.mjs';
import { stopAtFirstFailure } from './steps.mjs';

const HARDENED = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
  readOnlyRootFilesystem: true,
};
/** Emulation is too slow for the chart's probes. */
const PROBE = { timeoutSeconds: 60, periodSeconds: 15, failureThreshold: 60 };
const VALUES = {
  global: { tlsDisable: true },
  server: {
    statefulSet: { securityContext: { container: HARDENED } },
    resources: { limits: { memory: '256Mi' } },
    readinessProbe: PROBE,
  },
  injector: {
    securityContext: { container: HARDENED },
    webhook: { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'shop' } } },
    ...{ startupProbe: PROBE, readinessProbe: PROBE, livenessProbe: PROBE },
  },
};

/** It is `local`, because `hostPath` ignores `fsGroup`. */
const VOLUME = `
apiVersion: v1
kind: PersistentVolume
metadata: { name: data }
spec:
  capacity: { storage: 10Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /srv }
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [guest] }] }]`;

/** @param {string} image */
const application = (image) => ({
  metadata: {
    name: 'app',
    annotations: {
      'vault.hashicorp.com/agent-inject': 'true',
      'vault.hashicorp.com/role': 'app',
      'vault.hashicorp.com/agent-inject-secret-db.txt': 'secret/data/app',
      'vault.hashicorp.com/agent-inject-template-db.txt':
        '{{ with secret "secret/data/app" }}password={{ .Data.data.password }}{{ end }}',
    },
  },
  spec: {
    containers: [
      {
        name: 'app',
        image,
        command: ['sh', '-ec', 'cat /vault/secrets/db.txt; echo; exec sleep infinity'],
        securityContext: { ...HARDENED, runAsNonRoot: true, runAsUser: 2000 },
      },
    ],
  },
});

// No `timeout: Infinity` here: Node would then apply the limit of one test to the whole suite.
describe('one replica in a restricted namespace', () => {
  const cluster = new GuestCluster();
  const server = {};

  const api = (method, path, body) => must(server, method, path, body, { timeoutMs: WAIT_MS_MAX });
  const soon = (what, attempt) => eventually(what, attempt, WAIT_MS_MAX, 2000);

  /** Waits for this many pods of a namespace to be ready. A container that has restarted fails the test. */
  async function readyPods(namespace, count) {
    const exited = ({ status }) =>
      [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].filter(
        (one) => one.restartCount > 0,
      );
    const pods = await soon(`the pods of ${namespace} are ready`, async () => {
      const { items } = await cluster.must('GET', `/api/v1/namespaces/${namespace}/pods`);
      return (items.filter(isReady).length === count || items.flatMap(exited).length > 0) && items;
    });
    assert.deepEqual(pods.flatMap(exited), []);
    return pods;
  }

  before(
    async () => {
      await cluster.start();
      await cluster.apply(VOLUME);
      const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
      for (const name of ['vault', 'shop'])
        await cluster.must('POST', '/api/v1/namespaces', { body: { metadata: { name, labels } } });
    },
    { timeout: Infinity },
  );
  stopAtFirstFailure(() => cluster.trouble());
  after(() => cluster.stop());

  it('starts with a read-only root file system, and initializes and unseals itself', async () => {
    const install = ['install', 'vault', CHART, '--namespace=vault', '--values=-'];
    const { code, stderr } = await cluster.run('helm', install, JSON.stringify(VALUES));
    assert.equal(code, 0, stderr);
    await readyPods('vault', 2);
    const { spec } = await cluster.must('GET', '/api/v1/namespaces/vault/services/vault');
    server.url = `http://${spec.clusterIP}:8200`;
    const { initialized, sealed } = await soon('the Service responds', () => must(server, 'GET', 'sys/seal-status'));
    assert.deepEqual({ initialized, sealed }, { initialized: true, sealed: false });
  });

  it('stores a secret', async () => {
    const { data } = await cluster.must('GET', '/api/v1/namespaces/vault/secrets/vault-set-up');
    const password = Buffer.from(data['admin-password'], 'base64').toString();
    server.token = (await api('POST', 'auth/userpass/login/admin', { password })).auth.client_token;
    await api('POST', 'secret/data/app', { data: { password: 'kept' } });
    assert.deepEqual((await api('GET', 'secret/data/app')).data.data, { password: 'kept' });
  });

  it('injects an agent that gives a hardened pod its secret', async () => {
    await api('POST', 'sys/policies/acl/app', { policy: 'path "secret/data/app" { capabilities = ["read"] }' });
    const role = { bound_service_account_names: 'default', bound_service_account_namespaces: 'shop' };
    await api('POST', 'auth/kubernetes/role/app', { ...role, token_policies: 'app' });
    const { spec } = await cluster.must('GET', '/api/v1/namespaces/vault/pods/vault-0');
    // The API server gives a webhook 30 s at most, which the injector's first request may exceed.
    const { status, body } = await soon('the injector responds', async () => {
      const response = await cluster.ask('POST', '/api/v1/namespaces/shop/pods', {
        body: application(spec.containers[0].image),
      });
      if (response.status === 500) throw new Error(response.body.message);
      return response;
    });
    assert.equal(status, 201, body.message);
    await readyPods('shop', 1);
    const log = () => cluster.must('GET', '/api/v1/namespaces/shop/pods/app/log?container=app');
    assert.equal(await soon('the application prints', log), 'password=kept\n');
  });
});
