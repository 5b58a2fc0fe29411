/** A server of the program under test, and a client for it that depends on nothing of the program's. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { ServerProcess } from '../harness/cluster.mjs';
import { Hopeless } from '../harness/program.mjs';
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
    this.process = new ServerProcess(['vault', 'server', `-config=${this.file}`], this.logFile, this.env, {});
    const responds = async () => {
      if (this.process.alive) return (await this.api('GET', 'sys/seal-status')).status;
      throw new Hopeless(`the server ended with ${await this.process.end()}: ${this.log().trim().split('\n').at(-1)}`);
    };
    await until('the server', responds, START_SECONDS);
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
    await this.process?.end('SIGTERM', 10_000);
  }
}
