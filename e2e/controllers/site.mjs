/** What the controllers' pages assume: an API server, and Coffer at `http://vault.vault:8200` with the Kubernetes auth method. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { appendFileSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { runKubernetes } from '../../libs/testing/dist/databases/index.js';
import { startDevServer } from '../harness/cluster.mjs';
import { Kubernetes } from '../kubernetes/kubernetes.mjs';
import { letPodsIn } from '../kubernetes/logins.mjs';
import { Way } from '../kubernetes/way.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { coffer } from '../harness/program.mjs';

const run = promisify(execFile);

const KINDS = {
  'external-secrets.io/v1': ['SecretStore', 'ExternalSecret'],
  'external-secrets.io/v1alpha1': ['PushSecret'],
  'cert-manager.io/v1': ['Issuer', 'Certificate'],
  'secrets.hashicorp.com/v1beta1': ['VaultConnection', 'VaultAuth', 'VaultStaticSecret', 'VaultDynamicSecret'],
};

function definitionOf(apiVersion, kind) {
  const [group, name] = apiVersion.split('/');
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name, served: true, storage: true, schema }],
    },
  };
}

/** cert-manager may create tokens only by the Role on its page. */
const ACCOUNTS = `kubectl wait --for=condition=established --timeout=5m crd --all
kubectl create namespace shop
for name in cert-manager external-secrets; do
  kubectl create namespace $name
  kubectl -n $name create serviceaccount $name
  kubectl -n shop create rolebinding $name --role=$name --serviceaccount=$name:$name
done
kubectl -n shop create role cert-manager --verb=get --resource=issuers,certificates
kubectl -n shop create role external-secrets --verb=get,create \\
  --resource=secretstores,externalsecrets,pushsecrets,secrets,serviceaccounts,serviceaccounts/token`;

export class Site {
  cluster = new Kubernetes();
  server;
  #service;

  async start() {
    assert.ok(process.env.COFFER_CONTROLLER_CLIENTS, 'this changes /etc/hosts: run it by npm run test:controllers');
    appendFileSync('/etc/hosts', '\n127.0.0.1 vault.vault\n');
    const { cluster } = this;
    cluster.folder = mkdtempSync(join(tmpdir(), 'coffer-controllers-'));
    cluster.control = await runKubernetes();
    this.server = await startDevServer();
    this.#service = new Way({ host: '127.0.0.1', port: 8200 }, this.server.url);
    await this.#service.open();
    await letPodsIn(cluster, this.server, 'default', {});
    for (const [apiVersion, kinds] of Object.entries(KINDS))
      for (const kind of kinds)
        await cluster.must('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
          body: definitionOf(apiVersion, kind),
        });
    await this.#shell(ACCOUNTS);
  }

  /** Runs all commands of a page in docs/kubernetes. */
  follow(page) {
    return this.#shell(blocksOf(`kubernetes/${page}.md`).join('\n'));
  }

  #shell(script) {
    const { control, folder } = this.cluster;
    const env = {
      PATH: `${dirname(coffer)}:${control.programs}:${process.env.PATH}`,
      KUBECONFIG: control.kubeconfig,
      HOME: folder,
      VAULT_ADDR: this.server.url,
      VAULT_TOKEN: 'root',
    };
    return run('bash', ['--norc', '-ec', script], { cwd: folder, env });
  }

  /** Reads a resource in the pages' namespace, after changing its spec if `spec` is given. */
  resource(kind, name, spec) {
    const apiVersion = Object.keys(KINDS).find((one) => KINDS[one].includes(kind));
    const path = `/apis/${apiVersion}/namespaces/shop/${kind.toLowerCase()}s/${name}`;
    if (!spec) return this.cluster.must('GET', path);
    return this.cluster.must('PATCH', path, { body: { spec }, contentType: 'application/merge-patch+json' });
  }

  /** Runs a command of `go/main.go` as the controller's service account. @returns {Promise<Record<string, string>>} */
  async client(controller, command, name) {
    const env = { KUBECONFIG: await this.cluster.kubeconfigOf(controller, controller), HOME: this.cluster.folder };
    const { stdout } = await run(process.env.COFFER_CONTROLLER_CLIENTS, [command, 'shop', name], { env });
    return Object.fromEntries(Object.entries(JSON.parse(stdout)).map(([key, value]) => [key, atob(value)]));
  }

  async stop() {
    await this.#service?.cut();
    await this.server?.stop();
    await this.cluster.stop();
  }
}
