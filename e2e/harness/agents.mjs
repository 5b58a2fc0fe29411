/** Agents and proxies, Coffer's or Vault's, beside a server that a test has started. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ServerProcess, call } from './cluster.mjs';
import { Hopeless, eventually, freePort } from './program.mjs';

const POLICY = `path "kv*" { capabilities = ["read", "list", "subscribe"] subscribe_event_types = ["kv*"] }
  path "sys/events/subscribe/kv*" { capabilities = ["read"] }
  path "auth/token/create" { capabilities = ["update"] }`;

/** A directory with configurations and outputs, and the processes that run on them. Make it with `Agents.beside`. */
export class Agents {
  #folder = mkdtempSync(join(tmpdir(), 'coffer-agents-'));
  #processes = [];
  #server;
  #env;

  /**
   * Gives the server `kv1/`, `kv2/`, and an AppRole `app` that may read both and subscribe to their events.
   *
   * @param {{url: string, token: string, namespace?: string}} server
   * @param {object} env of the agents
   */
  static async beside(server, env = {}) {
    const agents = new Agents();
    agents.#server = server;
    agents.#env = env;
    for (const version of ['1', '2'])
      await agents.api('POST', `sys/mounts/kv${version}`, { type: 'kv', options: { version } });
    await agents.api('POST', 'sys/auth/approle', { type: 'approle' });
    await agents.api('POST', 'sys/policies/acl/app', { policy: POLICY });
    await agents.api('POST', 'auth/approle/role/app', { token_policies: 'app', token_ttl: '1h' });
    agents.write('role-id', (await agents.api('GET', 'auth/approle/role/app/role-id')).data.role_id);
    agents.write('secret-id', (await agents.api('POST', 'auth/approle/role/app/secret-id')).data.secret_id);
    // Vault upgrades a new mount before it serves it.
    await eventually('kv2 is ready', () => agents.api('POST', 'kv2/data/app', { data: { pw: 'one' } }));
    return agents;
  }

  /** A request with the root token that must succeed. @returns its body */
  async api(method, path, body) {
    const headers = { 'x-vault-namespace': this.#server.namespace ?? '' };
    const answer = await call(this.#server.url, method, path, { token: this.#server.token, body, headers });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  at(name) {
    return join(this.#folder, name);
  }

  write(name, contents) {
    writeFileSync(this.at(name), contents);
    return this.at(name);
  }

  /** @returns undefined for a file that is not there */
  read(name, encoding = 'utf8') {
    return existsSync(this.at(name)) ? readFileSync(this.at(name), encoding) : undefined;
  }

  /** `auto_auth` by the AppRole, with the sink `NAME.token`. */
  autoAuth(name, sinkSettings = '') {
    return `auto_auth {
      method "approle" {
        min_backoff = "1s"
        max_backoff = "2s"
        config = {
          role_id_file_path = "${this.at('role-id')}"
          secret_id_file_path = "${this.at('secret-id')}"
          remove_secret_id_file_after_reading = false
        }
      }
      sink "file" { config = { path = "${this.at(`${name}.token`)}" ${sinkSettings} } }
    }`;
  }

  /** @param {string[]} command the program, and `agent` or `proxy` @param server more lines of the `vault` block */
  start(command, name, config, server = '') {
    const file = this.write(`${name}.hcl`, `vault { address = "${this.#server.url}" ${server} }\n${config}\n`);
    const started = new ServerProcess([...command, `-config=${file}`], this.at(`${name}.log`), this.#env);
    this.#processes.push(started);
    return started;
  }

  /** Starts one with auto-auth and a listener, and waits until it has logged in. @returns it, with the `url` */
  async listening(command, name, config, server = '') {
    const address = `127.0.0.1:${await freePort()}`;
    const listener = `listener "tcp" { address = "${address}" tls_disable = true }`;
    const started = this.start(command, name, `${this.autoAuth(name)}\n${listener}\n${config}`, server);
    started.url = `http://${address}`;
    await this.until(
      started,
      'a login',
      async () => this.read(`${name}.token`) && call(started.url, 'GET', 'sys/seal-status'),
    );
    return started;
  }

  /** As `eventually`, but gives up when the agent has ended, and shows its log. */
  async until(agent, what, attempt) {
    try {
      return await eventually(what, async () => {
        const wasAlive = agent.alive;
        const result = await attempt();
        if (!result && !wasAlive) throw new Hopeless(`${what}: the agent ended`);
        return result;
      });
    } catch (error) {
      error.message += `\n${agent.log.slice(-3000)}`;
      throw error;
    }
  }

  async stop() {
    await Promise.all(this.#processes.map((one) => one.end()));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/** A read through a proxy, as `HIT one` or `MISS 403`: whether its cache answered, and the field `pw` or the status. */
export async function readThrough({ url }, path, token, headers = {}) {
  const { status, headers: answered, body } = await call(url, 'GET', path, { token, headers });
  return `${answered.get('x-cache')} ${status === 200 ? (body.data.data ?? body.data).pw : status}`;
}
