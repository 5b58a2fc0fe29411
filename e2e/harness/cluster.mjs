/**
 * Clusters and development servers for tests, on free ports and in a folder of their own. `COFFER_TEST_DRIVER` says whether they
 * run as the shipped program or in the test's process. For comparisons, they can be another program with the same configuration.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { call, must } from './call.mjs';
import { Hopeless, coffer, eventually, freePort, serverCommand } from './program.mjs';
import { ServerInProcess } from './server-in-process.mjs';
import { ServerProcess, cleanEnvironment } from './server-process.mjs';

export { ServerProcess, call, cleanEnvironment, must };

const driver = process.env.COFFER_TEST_DRIVER ?? 'program';
if (!['program', 'in-process'].includes(driver))
  throw new Error(`COFFER_TEST_DRIVER: expected program or in-process, got "${driver}"`);

/** The task's driver runs this build's servers. Another program, or an environment of its own, needs a process. */
function startServer(command, flags, logFile, { env = {}, runtime }) {
  const isThisBuild = command.join() === serverCommand().join() && Object.keys(env).length === 0;
  if (runtime && !isThisBuild) throw new Error('runtime: only this build, without `env`, runs in the test process');
  return isThisBuild && (runtime || driver === 'in-process')
    ? new ServerInProcess(flags, logFile, runtime)
    : new ServerProcess([...command, ...flags], logFile, env);
}

/** A development server, ready to serve. @returns {Promise<{url, token, process, stop(): Promise<void>}>} */
export async function startDevServer({
  token = 'root',
  flags = [],
  command = serverCommand(),
  host = '127.0.0.1',
  env = {},
} = {}) {
  const port = await freePort();
  const folder = mkdtempSync(join(tmpdir(), 'coffer-dev-'));
  const url = `http://${host}:${port}`;
  const server = startServer(
    command,
    ['-dev', `-dev-root-token-id=${token}`, '-dev-no-store-token', `-dev-listen-address=${host}:${port}`, ...flags],
    join(folder, 'server.log'),
    { env },
  );
  const stop = async () => {
    await server.end();
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await eventually('a development server', async () => {
      if (!server.alive) throw new Hopeless(`it ended: ${server.log.slice(-2000)}`);
      return (await call(url, 'GET', 'sys/internal/ui/mounts/secret', { token })).status === 200;
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return { url, token, process: server, folder, stop };
}

/** Nodes with raft storage, or another one. Make it with `Cluster.start`. */
export class Cluster {
  /** @type {{id: string, url: string, apiPort: number, clusterPort: number, folder: string, configFile: string, command?: string[], env?: object, process?: ServerProcess}[]} */
  nodes = [];
  keys = [];
  settings = '';
  token = '';
  /** For nodes whose `url` is https. */
  ca = undefined;

  constructor(folder, command) {
    this.folder = folder;
    this.command = command;
  }

  /**
   * Starts, initialises, unseals; returns when all nodes are unsealed and know the active one.
   *
   * @param {object} options
   * @param {number} options.nodes 1 to 3
   * @param {string[] | ((node) => string[])} options.command another program with the same flags and configuration. A node's own
   *   `command` and `env` apply from its next start.
   * @param {(node) => string} options.storage storage blocks of the configuration, in the place of raft's
   * @param {string | ((node) => string)} options.settings more lines of each configuration
   * @param {(node) => string} options.storageLines more lines of raft's storage stanza
   * @param {(node) => number} options.advertise the cluster port that the node gives to its peers, for a proxy between
   * @param {string} options.auditFolder where audit files may be, in the place of the cluster's folder
   * @param {(node) => {clock?, random?}} options.runtime injected into each node, which then runs in this process
   */
  static async start({
    nodes = 3,
    command = serverCommand(),
    advertise,
    auditFolder,
    storage,
    storageLines,
    env,
    runtime,
    settings = '',
    initialise = true,
  } = {}) {
    const cluster = new Cluster(mkdtempSync(join(tmpdir(), 'coffer-cluster-')), command);
    Object.assign(cluster, { settings, runtime });
    try {
      for (let number = 1; number <= nodes; number++) await cluster.place(`node-${number}`);
      for (const node of cluster.nodes) {
        node.advertisedPort = advertise ? await advertise(node) : node.clusterPort;
        Object.assign(node, { auditFolder, env });
        if (storageLines) node.storageLines = storageLines(node);
        cluster.configure(node, storage?.(node));
      }
      for (const node of cluster.nodes) await cluster.launch(node);
      if (initialise) await cluster.initialise();
    } catch (error) {
      error.message += cluster.logs(1500);
      await cluster.stop();
      throw error;
    }
    return cluster;
  }

  /** The ends of all logs, for the message of a failure. @param {number} length of each, in characters */
  logs(length) {
    return this.nodes
      .filter(({ process }) => process)
      .map(({ id, process }) => `\n--- log of ${id}\n${process.log.slice(-length)}`)
      .join('');
  }

  /** Gives a node ports and a folder. */
  async place(id) {
    const folder = join(this.folder, id);
    mkdirSync(folder);
    const node = { id, folder, configFile: join(this.folder, `${id}.hcl`), logFile: `${folder}.log` };
    await this.move(node);
    this.nodes.push(node);
    return node;
  }

  /** Gives a node other ports; it has them from its next start on. Write its configuration, and the others', anew. */
  async move(node) {
    node.apiPort = await freePort();
    node.clusterPort = await freePort();
    node.advertisedPort = node.clusterPort;
    node.url = `http://127.0.0.1:${node.apiPort}`;
  }

  /** Writes the configuration of a node; `node.storageLines` are more lines of its storage stanza, and `node.retryJoin` the nodes that it joins. */
  configure(node, storage = raftStorage(node, this)) {
    const settings = typeof this.settings === 'function' ? this.settings(node) : this.settings;
    writeFileSync(node.configFile, configOf(node, storage) + settings);
  }

  /** Starts one more node, which joins; it is unsealed when this returns. */
  async add(id, { storageLines = '', command, env } = {}) {
    const node = await this.place(id);
    Object.assign(node, { storageLines, command, env });
    this.configure(node);
    await this.launch(node);
    await this.unseal(node);
    return node;
  }

  /** Starts the process of a node. */
  spawn(node) {
    const command = node.command ?? (typeof this.command === 'function' ? this.command(node) : this.command);
    const options = { env: node.env, runtime: this.runtime?.(node) };
    node.process = startServer(command, [`-config=${node.configFile}`], join(this.folder, `${node.id}.log`), options);
  }

  /** Starts the process of a node and waits until it answers. */
  async launch(node) {
    this.spawn(node);
    await eventually(`${node.id} answers`, async () => {
      if (!node.process.alive) throw new Hopeless(`it ended: ${node.process.log.slice(-2000)}`);
      return (await call(node.url, 'GET', 'sys/seal-status', { ca: this.ca })).status === 200;
    });
  }

  async initialise() {
    const [first, ...others] = this.nodes;
    const { status, body } = await call(first.url, 'PUT', 'sys/init', {
      body: { secret_shares: 1, secret_threshold: 1 },
      timeoutMs: 30_000,
    });
    if (status !== 200) throw new Error(`sys/init answered ${status}: ${JSON.stringify(body)}`);
    this.keys = body.keys_base64;
    this.token = body.root_token;
    await this.unseal(first);
    await this.ready([first]);
    for (const node of others) await this.unseal(node);
    await this.ready();
  }

  /** Waits until the node has joined, and unseals it. @param {number} withinMs for more data than usual */
  async unseal(node, withinMs) {
    await eventually(`${node.id} is initialised`, async () => {
      const { body } = await call(node.url, 'GET', 'sys/seal-status', { ca: this.ca });
      return body.initialized;
    });
    const isUnsealed = async () => {
      const { body } = await call(node.url, 'GET', 'sys/seal-status', { ca: this.ca });
      if (body.sealed === false) return true;
      const answer = await call(node.url, 'PUT', 'sys/unseal', { body: { key: this.keys[0] }, ca: this.ca });
      if (answer.status !== 200)
        throw new Error(`sys/unseal answered ${answer.status}: ${JSON.stringify(answer.body)}`);
      return answer.body.sealed === false;
    };
    await eventually(`${node.id} is unsealed`, isUnsealed, withinMs);
  }

  /** Waits until one of the nodes is active and all of them serve. */
  async ready(nodes = this.nodes) {
    await eventually('the cluster is ready', async () => {
      const states = await Promise.all(nodes.map((node) => call(node.url, 'GET', 'sys/health')));
      const active = states.filter(({ status }) => status === 200).length;
      const standby = states.filter(({ status }) => status === 429 || status === 473).length;
      if (active !== 1 || active + standby !== nodes.length)
        throw new Error(`health: ${states.map(({ status }) => status).join(' ')}`);
      // one more, through each node: it knows where to send writes
      const answers = await Promise.all(
        nodes.map((node) => call(node.url, 'GET', 'auth/token/lookup-self', { token: this.token })),
      );
      return answers.every(({ status }) => status === 200);
    });
  }

  /** The active node. */
  active() {
    return eventually('an active node', async () => {
      for (const node of this.nodes) {
        if (!node.process?.alive) continue;
        const found = await call(node.url, 'GET', 'sys/health', { timeoutMs: 5_000 }).catch(() => undefined);
        if (found?.status === 200) return node;
      }
      return undefined;
    });
  }

  /** Mounts a KV store of version 1 at `kv/`. */
  async mountKv() {
    await this.must('POST', 'sys/mounts/kv', { type: 'kv' });
  }

  async standbys() {
    const active = await this.active();
    return this.nodes.filter((node) => node !== active && node.process?.alive);
  }

  /** kill -9. */
  async kill(node) {
    await node.process.end('SIGKILL');
  }

  /** Starts a killed or stopped node again and unseals it. */
  async restart(node, withinMs) {
    await this.launch(node);
    await this.unseal(node, withinMs);
  }

  /** Stops a node gracefully, starts it with another program, by default this build, and unseals it. */
  async upgrade(node, command = serverCommand()) {
    const exit = await node.process.end();
    if (exit !== 0) throw new Error(`${node.id} exited with ${exit}: ${node.process.log.slice(-2000)}`);
    node.command = command;
    await this.restart(node);
  }

  request(node, method, path, options = {}) {
    return call(node.url, method, path, { token: this.token, ca: this.ca, ...options });
  }

  /** A request to the active node that has to succeed. @returns {Promise<any>} the body of the answer */
  async must(method, path, body) {
    return must({ url: (await this.active()).url, token: this.token }, method, path, body);
  }

  /** Runs the command line against a node. @returns {Promise<{code: number, stdout: string, stderr: string}>} */
  cli(node, args, token = this.token, input = undefined) {
    return new Promise((resolve, reject) => {
      const child = spawn(coffer, args, {
        // A token that somebody keeps at home is none of the test's.
        env: { ...cleanEnvironment(), HOME: this.folder, VAULT_ADDR: node.url, VAULT_TOKEN: token },
      });
      if (input !== undefined) child.stdin.end(input);
      const out = { stdout: '', stderr: '' };
      for (const name of ['stdout', 'stderr']) child[name].on('data', (data) => (out[name] += data));
      child.once('error', reject);
      child.once('close', (code) => resolve({ code, ...out }));
    });
  }

  async stop({ keepData = false } = {}) {
    await Promise.all(this.nodes.map(({ process }) => (process?.alive ? process.end() : undefined)));
    if (!keepData) this.remove();
  }

  remove() {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

function raftStorage(node, { nodes }) {
  const joins = (node.retryJoin ?? nodes)
    .filter((other) => other !== node)
    .map((other) => `  retry_join {\n    leader_api_addr = "${other.url}"\n  }\n`)
    .join('');
  return `storage "raft" {
  path    = "${node.folder}"
  node_id = "${node.id}"
${node.storageLines ?? ''}${joins}}
`;
}

/** A node's configuration file: its storage block, and one plain listener. */
export function configOf(node, storage) {
  return `${storage}
listener "tcp" {
  address         = "127.0.0.1:${node.apiPort}"
  cluster_address = "127.0.0.1:${node.clusterPort}"
  tls_disable     = true
}

api_addr      = "${node.url}"
cluster_addr  = "https://127.0.0.1:${node.advertisedPort}"
cluster_name  = "e2e"
disable_mlock = true
audit_log_folders = ["${node.auditFolder ?? dirname(node.folder)}"]
`;
}
