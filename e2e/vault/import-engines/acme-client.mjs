/** Enough of an ACME client to register an account and get a certificate for 127.0.0.1. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, createHmac, generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { call } from '../../harness/cluster.mjs';
import { eventually } from '../../harness/program.mjs';

/** The mount's `config/cluster` path. It stays the same when the address moves to another server. */
export const PUBLIC_URL = 'https://vault.example.com/v1/';

const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

export class AcmeClient {
  #pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  #jwk = this.#pair.publicKey.export({ format: 'jwk' });
  /** The account's URL. */
  kid;

  /** @param {string} directory such as `pki/acme/` */
  constructor(directory) {
    this.directory = directory;
  }

  /** @param {string} target a URL, or a path in the directory */
  async post(server, target, payload) {
    const path = target.startsWith(PUBLIC_URL) ? target.slice(PUBLIC_URL.length) : this.directory + target;
    const nonce = (await call(server.url, 'GET', `${this.directory}new-nonce`)).headers.get('replay-nonce');
    const identity = this.kid ? { kid: this.kid } : { jwk: this.#jwk };
    const header = encode({ alg: 'ES256', nonce, url: PUBLIC_URL + path, ...identity });
    const content = payload === undefined ? '' : encode(payload);
    const key = { key: this.#pair.privateKey, dsaEncoding: 'ieee-p1363' };
    const signature = sign('sha256', Buffer.from(`${header}.${content}`), key).toString('base64url');
    return call(server.url, 'POST', path, {
      body: { protected: header, payload: content, signature },
      headers: { 'Content-Type': 'application/jose+json' },
    });
  }

  /** @param {{id: string, key: string}} eab as `new-eab` returns it */
  async register(server, eab) {
    const header = encode({ alg: 'HS256', kid: eab.id, url: `${PUBLIC_URL}${this.directory}new-account` });
    const payload = encode(this.#jwk);
    const hmac = createHmac('sha256', Buffer.from(eab.key, 'base64url')).update(`${header}.${payload}`);
    const response = await this.post(server, 'new-account', {
      termsOfServiceAgreed: true,
      contact: ['mailto:ops@example.com'],
      externalAccountBinding: { protected: header, payload, signature: hmac.digest('base64url') },
    });
    this.kid = response.headers.get('location') ?? undefined;
    return response;
  }

  order(server) {
    return this.post(server, 'new-order', { identifiers: [{ type: 'ip', value: '127.0.0.1' }] });
  }

  /** Serves the http-01 challenge on port 80 of the test's network namespace. @returns {Promise<string>} PEM */
  async certificate(server) {
    const order = await this.order(server);
    assert.equal(order.status, 201, JSON.stringify(order.body));
    const [authorization] = order.body.authorizations;
    const { challenges } = (await this.post(server, authorization)).body;
    const { url, token } = challenges.find(({ type }) => type === 'http-01');
    const { crv, kty, x, y } = this.#jwk;
    const thumbprint = createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
    const site = createServer((_, response) => response.end(`${token}.${thumbprint}`)).listen(80, '127.0.0.1');
    await once(site, 'listening');
    try {
      await this.post(server, url, {});
      let state;
      await eventually('the challenge', async () => {
        state = (await this.post(server, authorization)).body;
        return state.status !== 'pending' || state.challenges.some(({ error }) => error);
      });
      assert.equal(state.status, 'valid', JSON.stringify(state));
    } finally {
      site.close();
    }
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '/dev/null'];
    const names = ['-subj', '/', '-addext', 'subjectAltName=IP:127.0.0.1'];
    const csr = execFileSync('openssl', ['req', '-new', ...key, ...names, '-outform', 'DER'], { stdio: 'pipe' });
    const finalized = await this.post(server, order.body.finalize, { csr: csr.toString('base64url') });
    assert.equal(finalized.status, 200, JSON.stringify(finalized.body));
    return (await this.post(server, finalized.body.certificate)).body;
  }
}
