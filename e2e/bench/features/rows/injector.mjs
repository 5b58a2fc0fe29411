/** The Kubernetes injector, called as the API server calls it. The CPU time is the injector's. */
import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { eventually, freePort } from '../../../harness/program.mjs';
import { ServerProcess } from '../../../harness/server-process.mjs';
import { range, serialized } from '../data.mjs';
import { ANONYMOUS } from '../server.mjs';

function admissionReview(data, secrets) {
  const annotations = { 'vault.hashicorp.com/agent-inject': 'true', 'vault.hashicorp.com/role': 'app' };
  for (const index of range(secrets))
    annotations[`vault.hashicorp.com/agent-inject-secret-${data.word(index)}`] = `kv/data/app/${index}`;
  const volumeMounts = [{ name: 'account', mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' }];
  const spec = { containers: [{ name: 'app', image: 'app:1', volumeMounts }], volumes: [{ name: 'account' }] };
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'app', annotations }, spec };
  const request = { uid: data.word('review'), namespace: 'shop', operation: 'CREATE', object: pod };
  return { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request };
}

/** @returns {Promise<{injector: ServerProcess, url: string}>} */
async function startInjector(server) {
  // The launcher chooses the program by the name that it is called by.
  const program = server.pathOf('coffer-injector');
  symlinkSync(server.program, program);
  const address = `127.0.0.1:${await freePort()}`;
  const { certificate, key } = server.cluster.tls;
  const flags = [`-listen=${address}`, `-tls-cert-file=${certificate}`, `-tls-key-file=${key}`];
  const command = [program, ...flags, `-vault-address=${server.url}`];
  const { COFFER_NODE_OPTIONS } = server.node.env;
  const injector = new ServerProcess(command, `${program}.log`, { COFFER_NODE_OPTIONS });
  return { injector, url: `https://${address}` };
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'injector-10-secrets',
    cofferOnly: "Vault's injector is another program, which needs a Kubernetes API server",
    async prepare(server, data) {
      const { injector, url } = await startInjector(server);
      const review = serialized(admissionReview(data, data.size(10)));
      const settings = { ...ANONYMOUS, url, prefix: '/', headers: { 'Content-Type': 'application/json' } };
      const admit = () => server.json('POST', 'mutate', review, settings);
      await eventually('the injector', admit);
      return {
        async run() {
          const { response } = await admit();
          assert.equal(response.allowed, true);
          assert.ok(atob(response.patch).includes('vault-agent'));
        },
        process: injector,
        after: () => injector.end(),
      };
    },
  },
];
