/** A server of the program under test, and a client for it that depends on nothing of the program's. */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { until } from './services.mjs';

const START_SECONDS = 180;

/** @returns {Promise<{status: number, headers: object, text: string, body: any}>} `from` is the client's own address */
export function call(address, method, path, { token, body, headers = {}, from, ca, seconds = 90 } = {}) {
  const url = new URL(path.startsWith('/') ? path : `/v1/${path}`, address);
  if (method === 'LIST') url.searchParams.set('list', 'true');
  const options = {
    method: method === 'LIST' ? 'GET' : method,
    localAddress: from,
    ca,
    timeout: 1000 * seconds,
    agent: false,
  };
  options.headers = {
    ...(token && { 'X-Vault-Token': token }),
    ...(body && { 'Content-Type': 'application/json' }),
    ...headers,
  };
  return new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options, (response) => {
      const chunks = [];
      response.on('data', (chunk) => chunks.push(chunk));
      response.on('error', reject);
      response.on('end', () => {
        const text = Buffer.concat(chunks).toString();
        let parsed;
        try {
          parsed = JSON.parse(text);
        } catch {
          // not every answer is JSON
        }
        resolve({ status: response.statusCode, headers: response.headers, text, body: parsed });
      });
    });
    request.on('timeout', () => request.destroy(new Error(`no answer in ${seconds} s`)));
    request.on('error', reject);
    request.end(body && JSON.stringify(body));
  });
}

export class Server {
  /** @param {{name: string, config: string, file?: string, address: string, env: object, ca?: string}} options */
  constructor(options) {
    Object.assign(this, { file: `/vault/${options.name}.hcl`, logFile: `/vault/${options.name}.log`, ...options });
  }

  api(method, path, options = {}) {
    return call(this.address, method, path, { token: this.token, ca: this.ca, ...options });
  }

  log() {
    return existsSync(this.logFile) ? readFileSync(this.logFile, 'utf8') : '';
  }

  /** Starts the program with its configuration; resolves when it answers. */
  async start() {
    mkdirSync('/vault/data', { recursive: true });
    if (this.config) writeFileSync(this.file, this.config);
    const log = openSync(this.logFile, 'a');
    this.process = spawn('vault', ['server', `-config=${this.file}`], {
      env: this.env,
      stdio: ['ignore', log, log],
      detached: true,
    });
    const ended = new Promise((_, reject) => {
      this.process.on('exit', (code) =>
        reject(new Error(`the server ended with ${code}: ${this.log().trim().split('\n').at(-1)}`)),
      );
    });
    ended.catch(() => {});
    await Promise.race([
      ended,
      until('the server', async () => (await this.api('GET', 'sys/seal-status')).status, START_SECONDS),
    ]);
  }

  /** Five shares of which three unseal, as in the document. A seal that opens by itself takes recovery shares. */
  async initialise({ recovery = false } = {}) {
    const shares = recovery ? { recovery_shares: 5, recovery_threshold: 3 } : { secret_shares: 5, secret_threshold: 3 };
    const { status, body, text } = await this.api('PUT', 'sys/init', { body: shares });
    if (status !== 200) throw new Error(`sys/init answered ${status}: ${text.trim()}`);
    this.keys = recovery ? [] : body.keys_base64;
    this.token = body.root_token;
  }

  async unseal() {
    for (const key of this.keys.slice(0, 3)) await this.api('PUT', 'sys/unseal', { body: { key } });
    await this.active();
  }

  async active() {
    await until(
      'an unsealed, active server',
      async () => (await this.api('GET', 'sys/health')).status === 200,
      START_SECONDS,
    );
  }

  /** Stops this server, and only this one. */
  async stop() {
    const { process: child } = this;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((resolve) => child.on('exit', resolve));
    const signal = (name) => {
      try {
        process.kill(-child.pid, name);
      } catch {
        // it has ended in the meantime
      }
    };
    signal('SIGTERM');
    const timer = setTimeout(signal, 10000, 'SIGKILL');
    await ended;
    clearTimeout(timer);
  }
}
