/** One Vault node with storage on disk, which can be stopped and started again. */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../libs/testing/dist/free-port.js';
import { ServerProcess, call, must } from '../../harness/cluster.mjs';
import { eventually } from '../../harness/program.mjs';
import { environment, vault } from '../programs.mjs';

/** Runs a program against a server. Not synchronous, since the test process serves requests too. */
export const run = (program, { url, token }, args, env = {}) =>
  new Promise((resolve) => {
    execFile(program, args, { env: environment({ VAULT_ADDR: url, VAULT_TOKEN: token, ...env }) }, (error, out, err) =>
      resolve({ status: error?.code ?? 0, stdout: out, output: out + err }),
    );
  });

export class VaultNode {
  /** @param {string} folder gets the configuration, the data directory, the unseal keys and the snapshot */
  static async start(folder, { storage = 'raft', seal = '', env = {} } = {}) {
    const [port, clusterPort] = [await freePort(), await freePort()];
    const [config, data, keysFile, snapshotFile] = ['vault.hcl', 'data', 'keys', 'vault.snap'].map((name) =>
      join(folder, name),
    );
    const url = `http://127.0.0.1:${port}`;
    const node = Object.assign(new VaultNode(), { url, config, data, keysFile, snapshotFile, env, seal });
    mkdirSync(data, { recursive: true });
    writeFileSync(
      config,
      `storage "${storage}" {\n path = "${data}"\n ${storage === 'raft' ? 'performance_multiplier = 1' : ''}\n}
      listener "tcp" {\n address = "127.0.0.1:${port}"\n cluster_address = "127.0.0.1:${clusterPort}"\n tls_disable = true\n}
      api_addr = "${url}"
      cluster_addr = "https://127.0.0.1:${clusterPort}"
      disable_mlock = true
      ${seal}`,
    );
    await node.#launch();
    const shares = seal ? { recovery_shares: 3, recovery_threshold: 2 } : { secret_shares: 3, secret_threshold: 2 };
    const { keys, root_token: token } = await must(node, 'PUT', 'sys/init', shares);
    Object.assign(node, { keys: keys.slice(1), token });
    writeFileSync(keysFile, node.keys.join('\n'));
    await node.unseal();
    return node;
  }

  async #launch() {
    const command = [vault, 'server', `-config=${this.config}`];
    this.process = new ServerProcess(command, `${this.config}.log`, environment(this.env));
    await eventually('Vault listens', async () => !this.process.alive || call(this.url, 'GET', 'sys/health'));
    if (!this.process.alive) throw new Error(`Vault exited: ${this.process.log.slice(-2000)}`);
  }

  async unseal() {
    for (const key of this.keys) await must(this, 'PUT', 'sys/unseal', { key });
    await eventually('Vault is active', () => must(this, 'GET', 'sys/mounts'));
  }

  async restart() {
    await this.#launch();
    await this.unseal();
  }

  async snapshot() {
    const response = await fetch(`${this.url}/v1/sys/storage/raft/snapshot`, {
      headers: { 'X-Vault-Token': this.token },
    });
    writeFileSync(this.snapshotFile, Buffer.from(await response.arrayBuffer()));
    return this.snapshotFile;
  }

  stop() {
    return this.process.end();
  }
}
