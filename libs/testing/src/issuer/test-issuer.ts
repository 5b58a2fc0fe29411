import { constants, createHmac, generateKeyPairSync, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { createServer } from 'node:http';
import type { Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { NO_IDLE_TIMEOUT } from '../no-idle-timeout.ts';

/** A key pair of the issuer. */
export interface IssuerKey {
  readonly id: string;
  readonly algorithm: string;
  readonly privateKey: KeyObject;
  readonly publicKey: KeyObject;
}

/** How the issuer answers: as it should, with something else, with status 500, or not at all. */
export type IssuerMood = 'well' | 'nonsense' | 'failing' | 'silent';

/** An issuer of tokens, as far as servers ask it that check them: discovery and keys (OpenID Connect Discovery 1.0). */
export class TestIssuer {
  mood: IssuerMood = 'well';
  /** The keys that it publishes; it signs with the first. */
  keys: readonly IssuerKey[];
  /** What it says of itself beside its name and keys: `authorization_endpoint` and the like. */
  endpoints: Readonly<Record<string, string>> = {};
  /** Paths that were asked for. */
  readonly asked: string[] = [];
  readonly #server: Server;

  private constructor(server: Server, keys: readonly IssuerKey[]) {
    this.#server = server;
    this.keys = keys;
  }

  static async open(): Promise<TestIssuer> {
    const server = createServer(NO_IDLE_TIMEOUT);
    const issuer = new TestIssuer(server, [issuerKey('first')]);
    server.on('request', ({ url = '' }, response) => issuer.#answer(url, response));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return issuer;
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  get keysUrl(): string {
    return `${this.url}/keys`;
  }

  /** Signs with a new key from now on, and forgets the old ones. */
  rotate(id: string, algorithm = 'RS256'): void {
    this.keys = [issuerKey(id, algorithm)];
  }

  /** A token of these claims, good for an hour from `nowMs` on unless they say otherwise. */
  token(
    claims: Readonly<Record<string, unknown>>,
    nowMs: number,
    header: Readonly<Record<string, unknown>> = {},
  ): string {
    const [key] = this.keys;
    if (!key) throw new Error('the issuer has no keys');
    const seconds = Math.floor(nowMs / 1000);
    return signedToken({ iss: this.url, iat: seconds, nbf: seconds, exp: seconds + 3600, ...claims }, key, header);
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  #answer(path: string, response: ServerResponse): void {
    this.asked.push(path);
    if (this.mood === 'silent') return;
    if (this.mood === 'failing') response.writeHead(500);
    if (this.mood !== 'well') return void response.end('<html>');
    response.setHeader('content-type', 'application/json');
    const about = { issuer: this.url, jwks_uri: this.keysUrl, ...this.endpoints };
    response.end(JSON.stringify(path === '/keys' ? this.#keySet() : about));
  }

  #keySet(): unknown {
    const keys = this.keys.map(({ id, algorithm, publicKey }) => ({
      ...publicKey.export({ format: 'jwk' }),
      kid: id,
      alg: algorithm,
      use: 'sig',
    }));
    return { keys };
  }
}

const CURVES: Readonly<Record<string, string>> = { ES256: 'P-256', ES384: 'P-384', ES512: 'P-521' };

export function issuerKey(id: string, algorithm = 'RS256'): IssuerKey {
  const namedCurve = CURVES[algorithm];
  const pair =
    algorithm === 'EdDSA'
      ? generateKeyPairSync('ed25519')
      : namedCurve === undefined
        ? generateKeyPairSync('rsa', { modulusLength: 2048 })
        : generateKeyPairSync('ec', { namedCurve });
  return { id, algorithm, ...pair };
}

const encoded = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** A token (JWS in the compact form) that is signed with this very key, whatever its header says. */
export function signedToken(
  claims: Readonly<Record<string, unknown>>,
  { id, algorithm, privateKey }: IssuerKey,
  header: Readonly<Record<string, unknown>> = {},
): string {
  const text = `${encoded({ alg: algorithm, typ: 'JWT', kid: id, ...header })}.${encoded(claims)}`;
  const isPss = algorithm.startsWith('PS');
  const signature = sign(algorithm === 'EdDSA' ? null : `sha${algorithm.slice(2)}`, Buffer.from(text), {
    key: privateKey,
    dsaEncoding: 'ieee-p1363',
    ...(isPss ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST } : {}),
  });
  return `${text}.${signature.toString('base64url')}`;
}

/** The oldest forgery: a token whose HMAC has the public key as its secret (CVE-2015-9235). */
export function forgedToken(claims: Readonly<Record<string, unknown>>, { id, publicKey }: IssuerKey): string {
  const text = `${encoded({ alg: 'HS256', typ: 'JWT', kid: id })}.${encoded(claims)}`;
  const secret = publicKey.export({ type: 'spki', format: 'pem' });
  return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
}
