import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Clock } from '@coffer/kernel';
import { extensions, pemOf, readRequest, writeCertificate, writeSubject } from '@coffer/x509';
import type { CertificateParts } from '@coffer/x509';
import { objectIn, textIn } from './authority.ts';
import type { Json } from './authority.ts';

export interface Reply {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object | string;
}

export const DAY_MS = 86_400_000;
const { privateKey: secret } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
const SIGNER = { type: 'ec', secret, hashBits: 256, isPss: false } as const;

export const problem = (status: number, kind: string, headers = {}): Reply => ({
  status,
  headers: { 'content-type': 'application/problem+json', ...headers },
  body: { type: `urn:ietf:params:acme:error:${kind}`, detail: 'so it is' },
});

/**
 * What no real authority does on request: it goes by the mount's clock, and says what a test has it say. By itself it
 * takes all names for proven, and certifies them for 90 days. It also knows the zone `Z1` of Route 53, whose client
 * signs by the real time: name servers refuse a clock that is weeks ahead.
 */
export class FalseAuthority {
  /** By the first part of the path; undefined for the usual answer. */
  readonly replies = new Map<string, (payload: Json) => Reply | undefined>();
  readonly heard: { readonly path: string; readonly payload: Json }[] = [];
  /** In the place of what was asked for. */
  forged: Partial<CertificateParts> = {};
  /** PEM that follows the certificate. */
  issuers = '';
  hasRenewalInfo = false;
  readonly url: string;
  readonly #server: Server;
  readonly #clock: Clock;
  #certificate = '';
  #serial = 0;

  private constructor(server: Server, clock: Clock) {
    this.#server = server;
    this.#clock = clock;
    this.url = `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
    server.on('request', (request, response) => {
      void text(request).then(async (sent) => {
        const { status = 200, headers, body = '' } = await this.#reply(request.url ?? '', sent);
        response.writeHead(status, { 'replay-nonce': 'nonce', ...headers });
        response.end(typeof body === 'string' ? body : JSON.stringify(body));
      });
    });
  }

  static async open(clock: Clock): Promise<FalseAuthority> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new FalseAuthority(server, clock);
  }

  /** What it was sent at a path. */
  sentTo(path: string): readonly Json[] {
    return this.heard.filter((each) => each.path === path).map(({ payload }) => payload);
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #reply(path: string, sent: string): Promise<Reply> {
    const inner = sent === '' ? '' : Buffer.from(textIn(objectIn(JSON.parse(sent)).payload), 'base64url').toString();
    const payload = inner === '' ? {} : objectIn(JSON.parse(inner));
    this.heard.push({ path, payload });
    const [, first = ''] = path.split('/');
    return this.replies.get(first)?.(payload) ?? this.#usual(first, payload);
  }

  async #usual(first: string, payload: Json): Promise<Reply> {
    const at = (name: string): string => `${this.url}/${name}`;
    const names = ['newNonce', 'newAccount', 'newOrder', 'revokeCert', ...(this.hasRenewalInfo ? ['renewalInfo'] : [])];
    if (first === 'newOrder') this.#certificate = '';
    if (first === 'finalize') this.#certificate = await this.#certify(textIn(payload.csr));
    const state = { status: this.#certificate ? 'valid' : 'ready', finalize: at('finalize'), certificate: at('chain') };
    const usual: Readonly<Record<string, Reply>> = {
      directory: { body: Object.fromEntries(names.map((name) => [name, at(name)])) },
      newAccount: { status: 201, headers: { location: at('account') } },
      newOrder: { status: 201, headers: { location: at('order') } },
      order: { body: state },
      finalize: { body: state },
      chain: { body: this.#certificate + this.issuers },
      '2013-04-01': {
        body: '<GetHostedZoneResponse><HostedZone><Name>example.test.</Name></HostedZone></GetHostedZoneResponse>',
      },
    };
    return usual[first] ?? {};
  }

  async #certify(csr: string): Promise<string> {
    const request = readRequest(Buffer.from(csr, 'base64url'));
    const parts = {
      serialNumber: Uint8Array.of(0x87, ++this.#serial),
      issuer: writeSubject({ commonName: ['False'] }),
      subject: request.subjectDer,
      notBeforeMs: this.#clock.nowMs(),
      notAfterMs: this.#clock.nowMs() + 90 * DAY_MS,
      publicKey: request.publicKeyDer,
      extensions: [...request.extensions.values(), extensions.authorityKeyId(Uint8Array.of(1, 2, 3))],
    };
    const whole = await writeCertificate({ ...parts, ...this.forged }, SIGNER, async (work, ...args) =>
      work.run(...args),
    );
    return pemOf('CERTIFICATE', whole.toString('base64'));
  }
}
