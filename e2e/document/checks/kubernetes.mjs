/** Manifests, applied to a real cluster whose pods are real processes (e2e/kubernetes). */
import { hold } from './common.mjs';
import { call } from '../server.mjs';
import { until } from '../services.mjs';

const NAMESPACE = 'vault';
const CLUSTER = ['kubernetesCluster'];
const SECONDS = 240;

/** A manifest that `kubectl apply` takes as printed. @param {string} path of the first object in the API */
export const applied = (begins, path, more = {}) => ({
  begins,
  needs: CLUSTER,
  decides: true,
  expect: `kubectl apply takes it, and the API server has ${path.split('/').slice(-2).join(' ')}`,
  check: async (t) => {
    const { cluster } = t.services;
    await cluster.apply(t.item.text);
    await cluster.must('GET', path);
  },
  ...more,
});

const core = (kind, name) => `/api/v1/namespaces/${NAMESPACE}/${kind}/${name}`;

/** The one pod of the Deployment that is not about to end. */
async function runningPod({ services: { cluster } }, but) {
  const { items } = await cluster.must('GET', `/api/v1/namespaces/${NAMESPACE}/pods`);
  const [pod] = items.filter(({ metadata }) => !metadata.deletionTimestamp && metadata.name !== but);
  return pod?.status.podIP ? pod : undefined;
}

const isReady = (pod) => pod?.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
const urlOf = ({ status }) => `http://${status.podIP}:8200`;

/** Runs the commands that the log of a pod names for a missing Role: the document has none. */
async function giveRole(t, role) {
  const { cluster } = t.services;
  const commands = await until(
    'the Role to create, in the log of the pod',
    async () => {
      const { name } = (await runningPod(t)).metadata;
      return cluster.kubelet
        .pod(NAMESPACE, name)
        ?.container()
        ?.log.match(new RegExp(`kubectl create role ${role} .*? && kubectl .*?(?=["\\n]|$)`, 'm'))?.[0];
    },
    SECONDS,
  );
  for (const command of commands.split(' && ')) {
    const { code, stderr } = await cluster.run('kubectl', command.trim().split(' ').slice(1));
    hold(code === 0, stderr);
  }
}

/** An answer, once it is none of those that mean "later": a busy machine keeps a node from its lease. */
const taken = (ask) =>
  until(
    'an answer',
    async () => {
      const answer = await ask();
      if (answer.status >= 500) throw new Error(answer.text);
      hold(answer.status < 300, `it is ${answer.status}: ${answer.text}`);
      return answer;
    },
    SECONDS,
  );

async function unseal(pod, key) {
  const { body } = await taken(() => call(urlOf(pod), 'PUT', 'sys/unseal', { body: { key } }));
  hold(body.sealed === false, `unsealing answers ${JSON.stringify(body)}`);
}

/**
 * The document's liveness probe kills a node that is not unsealed two minutes after its start, as it does Vault. A reader
 * unseals it again then. A node that is sealed for another reason fails the check.
 */
const untilReady = (t, but) =>
  until(
    'a ready pod',
    async () => {
      const pod = await runningPod(t, but);
      if (isReady(pod)) return pod;
      const { restarts, killedBy } = t.services.cluster.kubelet.pod(NAMESPACE, pod.metadata.name).container();
      if (killedBy.length > 0) await unseal(pod, t.kept.key);
      throw new Error(`${restarts} restarts, killed by [${killedBy}]`);
    },
    SECONDS,
  );

export const deploymentParts = [
  {
    part: 'starts',
    expect: 'the pod runs once its service account has the Role that its log names',
    check: async (t) => {
      await t.services.cluster.apply(t.item.text);
      await giveRole(t, 'coffer-storage');
      await until(
        'an answer of the pod',
        async () => (await call(urlOf(await runningPod(t)), 'GET', 'sys/seal-status')).status === 200,
        SECONDS,
      );
    },
  },
  {
    part: 'serves',
    expect: 'initialised and unsealed, the pod is ready, and labelled as the active one',
    check: async (t) => {
      const pod = await runningPod(t);
      const init = { secret_shares: 1, secret_threshold: 1 };
      // The keys are given once: a client that hangs up and asks again may find them gone.
      const { body } = await taken(() => call(urlOf(pod), 'PUT', 'sys/init', { body: init, seconds: SECONDS }));
      Object.assign(t.kept, { key: body.keys_base64[0], token: body.root_token });
      await unseal(pod, t.kept.key);
      await untilReady(t);
      await giveRole(t, 'coffer-registration');
      const isLabelled = async () => (await runningPod(t)).metadata.labels['vault-active'] === 'true';
      await until('the label vault-active=true', isLabelled, SECONDS).catch((error) => {
        error.message += t.services.cluster.trouble();
        throw error;
      });
    },
  },
  {
    part: 'keeps its data',
    expect: 'a secret is there when the pod was deleted, and another one has come',
    check: async (t) => {
      const { token, key } = t.kept;
      const pod = await runningPod(t);
      await taken(() => call(urlOf(pod), 'POST', 'sys/mounts/kv', { token, body: { type: 'kv' } }));
      await taken(() => call(urlOf(pod), 'POST', 'kv/a', { token, body: { b: 'c' } }));
      await t.services.cluster.must('DELETE', core('pods', pod.metadata.name));
      const next = await until(
        'another pod',
        async () => {
          const found = await runningPod(t, pod.metadata.name);
          return found && (await call(urlOf(found), 'GET', 'sys/seal-status')).body.initialized && found;
        },
        SECONDS,
      );
      await unseal(next, key);
      await untilReady(t, pod.metadata.name);
      const read = await taken(() => call(urlOf(next), 'GET', 'kv/a', { token }));
      hold(read.body.data.b === 'c', `it is ${JSON.stringify(read.body.data)}`);
    },
  },
];

/** The service leads to the pod: Kubernetes lists its address. */
export const serviceCheck = async (t) => {
  await t.services.cluster.apply(t.item.text);
  const pod = await runningPod(t);
  await until('the pod among the endpoints', async () => {
    const { subsets = [] } = await t.services.cluster.must('GET', core('endpoints', 'vault'));
    return subsets.some(({ addresses = [] }) => addresses.some(({ ip }) => ip === pod.status.podIP));
  });
};
