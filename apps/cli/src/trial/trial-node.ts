import { spawn } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ApiClient } from '@coffer/api-client';
import type { ApiRequest } from '@coffer/api-client';
import { isWindows, systemClock } from '@coffer/kernel';
import { proxyFromEnvironment } from '@coffer/outbound';
import { StartError, short } from './start-error.ts';

/** The same relative path from the source and from the bundle. */
const PROGRAM = fileURLToPath(new URL('../../bin/coffer', import.meta.url));
const KILL_AFTER_MS = 15_000;
const REQUEST_TIMEOUT_MS = 30_000;

/** One server process of the trial cluster. */
export class TrialNode {
  readonly id: string;
  /** Of the API; the cluster port is one above. */
  readonly port: number;
  readonly url: string;
  readonly folder: string;
  readonly logFile: string;
  /** Resolves with the signal or exit code, once the process has exited. */
  readonly exited: Promise<string>;
  readonly #client: ApiClient;
  #child: ChildProcess | undefined;
  #exit: string | undefined;
  #onExit: (how: string) => void = () => undefined;
  #isStopped = false;

  constructor(id: string, port: number, data: string) {
    this.id = id;
    this.port = port;
    this.url = `http://127.0.0.1:${String(port)}`;
    this.folder = join(data, id);
    this.logFile = `${this.folder}.log`;
    this.exited = new Promise((resolve) => {
      this.#onExit = (how) => {
        this.#exit = how;
        resolve(how);
      };
    });
    this.#client = new ApiClient({
      address: this.url,
      proxy: proxyFromEnvironment({}),
      skipVerify: false,
      timeoutMs: REQUEST_TIMEOUT_MS,
      retriesMax: 0,
    });
  }

  get hasData(): boolean {
    return existsSync(this.folder) && readdirSync(this.folder).length > 0;
  }

  /** Writes the configuration and starts the server, unless the node was stopped meanwhile. */
  launch(nodes: readonly TrialNode[]): void {
    if (this.#isStopped) return;
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    const config = `${this.folder}.hcl`;
    writeFileSync(config, this.#config(nodes.filter((node) => node !== this)));
    const log = openSync(this.logFile, 'a', 0o600);
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(VAULT|BAO|COFFER)_/.test(name)));
    const args = ['server', `-config=${config}`];
    const options: SpawnOptions = { stdio: ['ignore', log, log], env };
    // In a process group of its own, Ctrl-C reaches only this program, which stops the nodes. Windows has no groups.
    this.#child = isWindows
      ? spawn(process.execPath, [`${PROGRAM}.cjs`, ...args], options)
      : spawn(PROGRAM, args, { ...options, detached: true });
    closeSync(log);
    this.#child.once('error', (error) => {
      this.#onExit(error.message);
    });
    this.#child.once('exit', (code, signal) => {
      this.#onExit(signal ?? `exit code ${String(code)}`);
    });
  }

  /** @throws StartError with the end of the log, if the process has exited */
  checkRunning(): void {
    if (this.#isStopped) throw new StartError(`${this.id} was stopped`);
    if (this.#exit === undefined) return;
    const tail = readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-8).join('\n  ');
    throw new StartError(`${this.id} exited (${this.#exit}). The end of ${short(this.logFile)}:\n  ${tail}`);
  }

  /** @returns the response, whatever its status. @throws ConnectionError */
  async request<T>(request: ApiRequest): Promise<{ status: number; body: Partial<T>; errors: string }> {
    const { status, body: bytes } = await this.#client.sendRaw(request);
    const body = JSON.parse(bytes.toString('utf8') || '{}') as Partial<T> & { errors?: string[] };
    return { status, body, errors: body.errors?.join('; ') ?? `status ${String(status)}` };
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    const child = this.#child;
    if (!child || this.#exit !== undefined) return;
    child.kill('SIGTERM');
    const cancel = systemClock.after(KILL_AFTER_MS, () => child.kill('SIGKILL'));
    await this.exited;
    cancel();
  }

  #config(others: readonly TrialNode[]): string {
    const cluster = `127.0.0.1:${String(this.port + 1)}`;
    return `# "coffer trial-cluster" overwrites this file at each start.
storage "raft" {
  path    = ${JSON.stringify(this.folder)}
  node_id = "${this.id}"
${others.map(({ url }) => `  retry_join {\n    leader_api_addr = "${url}"\n  }\n`).join('')}}

listener "tcp" {
  address         = "127.0.0.1:${String(this.port)}"
  cluster_address = "${cluster}"
  tls_disable     = true
}

api_addr     = "${this.url}"
cluster_addr = "https://${cluster}"
cluster_name = "coffer-local"
ui           = true
`;
  }
}
