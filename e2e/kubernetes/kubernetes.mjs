/** A cluster for tests: real control plane, real processes for pods. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { kubernetesPrograms, runKubernetes } from '../../libs/testing/dist/databases/index.js';
import { imageFiles, lackedForContainers } from '../containers/built.mjs';
import { Kubelet } from './kubelet.mjs';
import { PodNetwork } from './pod-network.mjs';

/** Why this machine can have no cluster; `false` where it can. For `describe`'s `skip`. */
export function whyNoKubernetes() {
  if (process.getuid() !== 0) return 'pods need root';
  const missing = lackedForContainers();
  if (missing) return `the image of pods needs ${missing}`;
  return kubernetesPrograms() === undefined ? 'Kubernetes is installed by micromamba, which is not there' : false;
}

export class Kubernetes {
  /** @param {object} options those of `Kubelet`: machines, volumes, secondMs, limitsCpu */
  static async start(options = {}) {
    const image = await imageFiles();
    const cluster = new Kubernetes();
    cluster.folder = mkdtempSync(join(tmpdir(), 'coffer-pods-'));
    try {
      cluster.network = await PodNetwork.open();
      const { address } = cluster.network;
      cluster.control = await runKubernetes({ address, port: 443, controllers: true });
      const { control: kubernetes, network, folder } = cluster;
      cluster.kubelet = new Kubelet({ kubernetes, network, folder, image, ...options });
      await cluster.kubelet.start();
    } catch (error) {
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** Asks the API server, by default as the administrator. @returns {Promise<{status: number, body: any}>} */
  ask(method, path, options) {
    return this.control.ask(method, path, options);
  }

  /** Asks, and throws unless it succeeds. */
  async must(method, path, options) {
    const { status, body } = await this.ask(method, path, options);
    if (status >= 300) throw new Error(`${method} ${path}: ${status} ${body.message ?? JSON.stringify(body)}`);
    return body;
  }

  /** Runs `kubectl`, `helm` or another of the programs. @returns {Promise<{code: number, stdout: string, stderr: string}>} */
  run(program, args, input = '') {
    const { programs, kubeconfig } = this.control;
    const env = { ...process.env, KUBECONFIG: kubeconfig, HOME: this.folder };
    return new Promise((resolve, reject) => {
      const child = spawn(join(programs, program), args, { env });
      const out = { stdout: '', stderr: '' };
      for (const name of ['stdout', 'stderr']) child[name].on('data', (data) => (out[name] += data));
      child.once('error', reject);
      child.once('close', (code) => resolve({ code, ...out }));
      child.stdin.end(input);
    });
  }

  /** `kubectl apply` of manifests. @throws Error with what it says */
  async apply(manifests) {
    const { code, stderr } = await this.run('kubectl', ['apply', '-f', '-'], manifests);
    if (code !== 0) throw new Error(stderr);
  }

  /** @returns {Promise<string>} file by which a program has the rights of a service account, and no others */
  async kubeconfigOf(namespace, account) {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`;
    const { status } = await this.must('POST', path, { body: { spec: { expirationSeconds: 7200 } } });
    const config = JSON.parse(readFileSync(this.control.kubeconfig, 'utf8'));
    config.users[0].user.token = status.token;
    const file = join(this.folder, `${account}.kubeconfig`);
    writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
    return file;
  }

  /** What pods are like, and the ends of their logs, for the message of a failure. Those not ready come first. */
  trouble() {
    return [...this.kubelet.pods.values()]
      .sort((a, b) => Number(a.isReady) - Number(b.isReady))
      .map(({ manifest, phase, trouble, containers }) => {
        const logs = containers.map(
          ({ name, restarts, killedBy, log }) =>
            `\n--- ${name}, ${restarts} restarts, killed by [${killedBy}]\n${log.slice(-1500)}`,
        );
        return `\n=== ${manifest.metadata.name}: ${phase} ${trouble?.message ?? ''}${logs.join('')}`;
      })
      .join('');
  }

  /** Ends and removes all, also after a start that failed. */
  async stop() {
    await this.kubelet?.stop();
    await this.control?.remove();
    await this.network?.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
