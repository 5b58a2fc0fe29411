import { createHash, createHmac, createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { execFileSync } from 'node:child_process';
import { RequestError } from '@coffer/sdk';
import type { RawResponse } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import type { Asker, OpenEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';

export const MOUNT = 'https://vault.example.com/v1/pki';

type Json = Readonly<Record<string, unknown>>;

export interface AcmeReply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Empty for an answer that is no JSON. */
  readonly body: Json;
  readonly text: string;
}

const encoded = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** A client that can lie. */
export class AcmeClient {
  readonly engine: OpenEngine;
  readonly place: string;
  key: KeyObject;
  /** Of its account. */
  kid: string | undefined;
  asker: Asker;

  constructor(engine: OpenEngine, place = 'acme/', asker: Asker = {}) {
    this.engine = engine;
    this.place = place;
    this.asker = asker;
    this.key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
  }

  get jwk(): Json {
    return { ...createPublicKey(this.key).export({ format: 'jwk' }) };
  }

  get thumbprint(): string {
    const { crv, kty, x, y } = this.jwk;
    return createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
  }

  async nonce(): Promise<string> {
    const answer = await this.engine.ask('head', `${this.place}new-nonce`);
    return answer?.raw?.headers?.['replay-nonce'] ?? '';
  }

  /** A JWS by the present key. */
  signed(header: Json, payload: unknown, key = this.key): Json {
    const content = {
      protected: encoded({ alg: 'ES256', ...header }),
      payload: payload === undefined ? '' : encoded(payload),
    };
    const signature = sign('sha256', Buffer.from(`${content.protected}.${content.payload}`), {
      key,
      dsaEncoding: 'ieee-p1363',
    });
    return { ...content, signature: signature.toString('base64url') };
  }

  /** @param header what it says otherwise than it should */
  async post(path: string, payload?: unknown, header: Json = {}): Promise<AcmeReply> {
    const relative = path.replace(`${MOUNT}/`, '');
    const own = this.kid === undefined ? { jwk: this.jwk } : { kid: this.kid };
    const message = { ...own, nonce: await this.nonce(), url: `${MOUNT}/${relative}`, ...header };
    return this.send(relative, this.signed(message, payload));
  }

  async send(path: string, body: unknown): Promise<AcmeReply> {
    const rawBody = Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
    return replyOf(this.engine.update(path, {}, { ...this.asker, rawBody }));
  }

  async register(more: Json = {}): Promise<AcmeReply> {
    const reply = await this.post(`${this.place}new-account`, { termsOfServiceAgreed: true, ...more });
    this.kid = reply.headers.location;
    return reply;
  }

  /** What `new-eab` gave, as a member of a request for an account. */
  binding({ id, key }: Json): Json {
    const header = encoded({ alg: 'HS256', kid: id, url: `${MOUNT}/${this.place}new-account` });
    const payload = encoded(this.jwk);
    const signature = createHmac('sha256', Buffer.from(String(key), 'base64url')).update(`${header}.${payload}`);
    return { protected: header, payload, signature: signature.digest('base64url') };
  }

  order(...names: readonly string[]): Promise<AcmeReply> {
    return this.post(`${this.place}new-order`, { identifiers: names.map((value) => ({ type: 'dns', value })) });
  }
}

/** An error of ACME, too, is a reply. */
export async function replyOf(answer: ReturnType<OpenEngine['ask']>): Promise<AcmeReply> {
  const raw = await answer.then(
    (response) => response?.raw,
    (error: unknown) => {
      if (error instanceof RequestError && error.raw) return error.raw;
      throw error;
    },
  );
  return read(raw ?? { status: 404, contentType: '', body: '' });
}

function read({ status, headers = {}, contentType, body }: RawResponse): AcmeReply {
  const text = String(body);
  return { status, headers, text, body: contentType.endsWith('json') && text !== '' ? (JSON.parse(text) as Json) : {} };
}

/** A request for a certificate in base64url, by a new key. */
export function csrFor(names: readonly string[], ...more: readonly string[]): string {
  const san = names.map((name) => `DNS:${name}`).join(',');
  const key = more.includes('-newkey') ? [] : ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256'];
  const args = [...key, '-nodes', '-keyout', '/dev/null', '-outform', 'DER'];
  const subject = ['-subj', '/', '-addext', `subjectAltName=${san}`];
  return execFileSync('openssl', ['req', '-new', ...args, ...subject, ...more], {
    stdio: ['ignore', 'pipe', 'ignore'],
  }).toString('base64url');
}

/** An authority that speaks ACME. */
export async function openAcme(config: Json = {}): Promise<OpenEngine> {
  const engine = await openEngine(new PkiEngine(), { conflicts: true });
  await engine.update('root/generate/internal', { common_name: 'Top', key_type: 'ec', ttl: '8760h' });
  await engine.update('config/cluster', { path: MOUNT });
  await engine.update('config/acme', { enabled: true, ...config });
  return engine;
}

export async function registeredIn(engine: OpenEngine, place?: string): Promise<AcmeClient> {
  const client = new AcmeClient(engine, place);
  await client.register();
  return client;
}

/** Status and type, to compare. */
export const errorOf = ({ status, body }: AcmeReply): readonly unknown[] => [
  status,
  String(body.type).replace('urn:ietf:params:acme:error:', ''),
];
