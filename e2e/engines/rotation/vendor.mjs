/** A vendor of API keys, and the manual's endpoint for it, which runs as printed. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { eventually, freePort, node, root } from '../../harness/program.mjs';

export const PAGE = 'secrets/kv-rotation.md';
export const SIGNING_SECRET = `whsec_${Buffer.alloc(32, 9).toString('base64')}`;
const ADMIN_KEY = 'admin';

export class Vendor {
  /** @type {Map<string, {id: string, name: string, key: string}>} the valid keys, by the vendor's ID */
  keys = new Map();
  /** Requests of applications, which send mail. */
  mails = { accepted: 0, rejected: 0, lastKey: '' };
  /** @type {(step: string) => unknown} awaited before and after each request, as in `before POST /keys` */
  intercept = () => undefined;
  #server = createServer((request, response) => void this.#serve(request, response));

  static async start() {
    const vendor = new Vendor();
    await once(vendor.#server.listen(0, '127.0.0.1'), 'listening');
    return vendor;
  }

  get url() {
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  /** The endpoint names each key after Coffer's ID. */
  get names() {
    return [...this.keys.values()].map(({ name }) => name).sort();
  }

  keyNamed(name) {
    return [...this.keys.values()].find((each) => each.name === name)?.key;
  }

  close() {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #serve(request, response) {
    const [, folder, id] = request.url.split('/');
    const route = `${request.method} /${folder}`;
    const body = await text(request);
    const bearer = request.headers.authorization?.replace('Bearer ', '');
    const failure = await this.intercept(`before ${route}`);
    const [status, data] = typeof failure === 'number' ? [failure] : this.#handle(route, bearer, id, body);
    await this.intercept(`after ${route}`);
    response.writeHead(status).end(JSON.stringify(data));
  }

  #handle(route, bearer, id, body) {
    const isValid = [...this.keys.values()].some(({ key }) => key === bearer);
    if (route === 'GET /account') return [isValid ? 200 : 401, {}];
    if (route === 'POST /mail') {
      this.mails[isValid ? 'accepted' : 'rejected']++;
      this.mails.lastKey = bearer;
      return [isValid ? 200 : 401, {}];
    }
    if (bearer !== ADMIN_KEY) return [401];
    if (route === 'GET /keys') return [200, [...this.keys.values()].map((each) => ({ id: each.id, name: each.name }))];
    if (route === 'DELETE /keys') return [this.keys.delete(id) ? 204 : 404];
    const created = { id: randomUUID(), name: JSON.parse(body).name, key: `mk_${randomUUID()}` };
    this.keys.set(created.id, created);
    return [201, created];
  }
}

/** @returns {Promise<{url: string, stop(): void}>} */
export async function startManualEndpoint(vendor, { port, secret = SIGNING_SECRET } = {}) {
  const [, program] = /^```js\n([^]*?)^```$/m.exec(readFileSync(join(root, 'docs', PAGE), 'utf8'));
  const PORT = String(port ?? (await freePort()));
  const env = { PORT, SIGNING_SECRET: secret, VENDOR_URL: vendor.url, VENDOR_ADMIN_KEY: ADMIN_KEY };
  const child = spawn(node, ['--input-type=module', '--eval', program], { env, stdio: 'ignore' });
  const url = `http://127.0.0.1:${PORT}`;
  const unsigned = () => fetch(url, { method: 'POST', body: '{"action":"create"}' });
  await eventually('the endpoint rejects an unsigned message', async () => (await unsigned()).status === 401);
  return { url, stop: () => void child.kill() };
}

/** Starts a vendor and its endpoint for one test. `settings` are the fields of a rotation through them. */
export async function vendorFor(t) {
  const vendor = await Vendor.start();
  t.after(() => vendor.close());
  const { url, stop } = await startManualEndpoint(vendor);
  t.after(stop);
  const fields = { keys: 'MAIL_KEY', period: '720h', secret: SIGNING_SECRET, allowed_internal_addresses: '127.0.0.1' };
  return { vendor, settings: { ...fields, url } };
}
