/** A release of the chart in a cluster of tests: what Helm does with it, and the pods that come of it. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { call } from '../harness/cluster.mjs';
import { eventually, root } from '../harness/program.mjs';

export const CHART = join(root, 'helm');
/** A new installation must choose. A later `--set` overrides it. */
export const PLAIN_HTTP = '--set=global.tlsDisable=true';
const WAIT_MS_MAX = 280_000;
/** Each list of pods costs the API server CPU time. */
const POLL_MS = 500;

export const urlOf = ({ status }) => `http://${status.podIP}:8200`;
export const activeOf = (pods) => pods.find(({ metadata }) => metadata.labels['vault-active'] === 'true');
export const isReady = ({ metadata, status }) =>
  !metadata.deletionTimestamp && status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True');

/** The release `vault` in the namespace of that name. */
export class Release {
  #cluster;
  #flags;

  /** @param {import('./kubernetes.mjs').Kubernetes} cluster @param {string[]} flags for each `deploy` */
  constructor(cluster, flags = []) {
    this.#flags = flags;
    this.#cluster = cluster;
  }

  /**
   * Runs Helm. An installation gets plain HTTP, unless it sets TLS.
   *
   * @returns {Promise<{code: number, stdout: string, stderr: string}>}
   */
  helm(verb, ...args) {
    const choice = ['install', 'template'].includes(verb) ? [PLAIN_HTTP] : [];
    return this.#cluster.run('helm', ['-n', 'vault', verb, ...choice, ...args]);
  }

  /** The same where it has to succeed. @returns {Promise<string>} what it says */
  async succeeds(...args) {
    const { code, stdout, stderr } = await this.helm(...args);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  /** Installs or upgrades to three nodes. @param {'install' | 'upgrade'} verb @returns {Promise<string>} what Helm says */
  async deploy(verb, ...flags) {
    const values = ['--set', 'server.ha.enabled=true,server.ha.raft.enabled=true,injector.enabled=false'];
    return this.succeeds(verb, 'vault', CHART, ...values, ...this.#flags, ...flags);
  }

  /** The pods of the server, by their names. */
  async pods() {
    const path = '/api/v1/namespaces/vault/pods?labelSelector=component%3Dserver';
    const { items } = await this.#cluster.must('GET', path);
    return items.sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
  }

  /** @returns the pods, once there are three, all ready and fitting, and one of them is labelled as the active one */
  untilReady(fits = () => true) {
    return eventually(
      'three ready pods',
      async () => {
        const found = await this.pods();
        // All are looked at, each time.
        const fitting = found.filter(fits).length;
        const isWhole = found.length === 3 && fitting === 3 && found.every(isReady) && activeOf(found);
        if (!isWhole) throw new Error(this.#cluster.trouble());
        return found;
      },
      WAIT_MS_MAX,
      POLL_MS,
    );
  }

  /** Logs in as the administrator that the chart has made. @returns {Promise<string>} a token */
  async logIn(pod) {
    const { data } = await this.#cluster.must('GET', '/api/v1/namespaces/vault/secrets/vault-set-up');
    const password = Buffer.from(data['admin-password'], 'base64').toString();
    const { body } = await eventually('a login of the administrator', async () => {
      const answer = await call(urlOf(pod), 'POST', 'auth/userpass/login/admin', { body: { password } });
      return answer.status === 200 && answer;
    });
    return body.auth.client_token;
  }
}
