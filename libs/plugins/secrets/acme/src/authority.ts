import { createPrivateKey, createPublicKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { httpClient, readJson } from '@coffer/http-client';
import type { HttpAnswer, HttpClient } from '@coffer/http-client';
import { decodeUtf8Lossy, sameOrigin, visibleLine } from '@coffer/kernel';
import { RequestError, parseUrl } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { FlattenedSign, calculateJwkThumbprint } from 'jose';
import type { JWK } from 'jose';
import { configOf } from './records.ts';
import type { Account } from './records.ts';

/** What an authority sent: nothing of it is taken on trust. */
export type Json = Readonly<Record<string, unknown>>;

export const objectIn = (value: unknown): Json => (typeof value === 'object' && value !== null ? (value as Json) : {});
export const textIn = (value: unknown): string => (typeof value === 'string' ? value : '');
export const listIn = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const ANSWER_BYTES_MAX = 128 * 1024;
const TIMEOUT_MS = 20_000;
const URL_LENGTH_MAX = 2048;
const SAID_LENGTH_MAX = 1000;
/** An authority may refuse any nonce (RFC 8555, section 6.5). */
const NONCE_TRIES = 8;
/** The longest limits of public authorities count by the week. */
const WAIT_MS_MAX = 7 * 86_400_000;
const WAIT_MS_USUAL = 3_600_000;
/** RFC 8555, section 6.1. */
const AGENT = { 'user-agent': 'coffer-acme' };

const kindOf = (problem: Json): string => textIn(problem.type).replace('urn:ietf:params:acme:error:', '');

/** What a stranger's server had a say in, as one short line. */
export const shortLine = (text: string): string => visibleLine(text.slice(0, SAID_LENGTH_MAX));

/** A problem document (RFC 8555, section 6.7) in one line. */
export function problemText(problem: unknown): string {
  const each = [problem, ...listIn(objectIn(problem).subproblems)].map(objectIn);
  const lines = each.map((one) => [kindOf(one), textIn(one.detail)].filter(Boolean).join(': '));
  return shortLine(lines.join('; '));
}

/** How long `Retry-After` says to wait; 0 where it says nothing. Unlike `retryAfterMs`, it accepts any date format. */
export function waitMsOf({ headers }: HttpAnswer, nowMs: number): number {
  const text = headers['retry-after'] ?? '';
  const waitMs = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - nowMs;
  return waitMs > 0 ? Math.min(waitMs, WAIT_MS_MAX) : 0;
}

/** An authority's answer that is no success: `bad-request` where asking again would not help. */
export class Refusal extends RequestError {
  /** As RFC 8555 names it: `rateLimited`. */
  readonly kind: string;
  /** How long the authority wants to be left alone. */
  readonly waitMs: number;

  constructor(doing: string, answer: HttpAnswer, nowMs: number) {
    const isProblem = answer.headers['content-type']?.includes('json') ?? false;
    const problem = isProblem ? problemIn(answer) : {};
    const kind = kindOf(problem);
    const { status } = answer;
    const isLimited = status === 429 || kind === 'rateLimited';
    const isFinal = status < 500 && status !== 408 && !isLimited && kind !== 'badNonce';
    const said = problemText(problem) || `status ${String(status)}`;
    super(isFinal ? 'bad-request' : 'outside-failed', `${doing}: the CA responded with ${said}`);
    this.kind = kind;
    const askedMs = waitMsOf(answer, nowMs);
    // One odd answer of a proxy must not keep a certificate from being renewed for a week.
    this.waitMs = isLimited ? askedMs || WAIT_MS_USUAL : Math.min(askedMs, WAIT_MS_USUAL);
  }
}

function problemIn({ body }: HttpAnswer): Json {
  try {
    return objectIn(JSON.parse(decodeUtf8Lossy(body)));
  } catch {
    // The status is all that it says.
    return {};
  }
}

/** One conversation of an account with its authority (RFC 8555). All methods throw RequestError. */
export class Authority {
  readonly publicKey: JWK;
  readonly #mount: MountContext;
  readonly #account: Account;
  readonly #key: KeyObject;
  readonly #http: HttpClient;
  readonly #signal: AbortSignal;
  readonly #nonces: string[] = [];
  #directory: Promise<Json> | undefined;

  private constructor(mount: MountContext, account: Account, http: HttpClient, signal: AbortSignal) {
    this.#mount = mount;
    this.#account = account;
    this.#http = http;
    this.#signal = signal;
    this.#key = createPrivateKey({ key: Buffer.from(account.key, 'base64'), format: 'der', type: 'pkcs8' });
    this.publicKey = createPublicKey(this.#key).export({ format: 'jwk' });
  }

  /** Its connections end with `work`. */
  static async speak<T>(
    mount: MountContext,
    account: Account,
    signal: AbortSignal,
    work: (authority: Authority) => Promise<T>,
  ): Promise<T> {
    const { allowedAddresses: publicBut } = await configOf(mount);
    // Orders have a backoff of their own, which keeps to the CA's rate limits.
    const limits = { timeoutMs: TIMEOUT_MS, answerBytesMax: ANSWER_BYTES_MAX, retriesMax: 0 };
    const http = httpClient({ caPem: account.caBundle, publicBut, ...limits });
    try {
      return await work(new Authority(mount, account, http, signal));
    } finally {
      http.close();
    }
  }

  directory(): Promise<Json> {
    const doing = 'reading the directory';
    return (this.#directory ??= this.get(doing, this.#account.directoryUrl).then((answer) => readJson(answer, doing)));
  }

  /** The address that the directory gives for `newOrder` and the like. */
  async urlOf(name: string): Promise<string> {
    return this.checkedUrl(`${name} of the directory`, (await this.directory())[name]);
  }

  /** An address that the authority gave. It cannot lead away from TLS. */
  checkedUrl(what: string, value: unknown): string {
    const url = textIn(value);
    const isSafe = parseUrl(url)?.protocol === 'https:' || sameOrigin(url, this.#account.directoryUrl);
    if (isSafe && url.length <= URL_LENGTH_MAX) return url;
    throw new RequestError('outside-failed', `${what}: expected an https URL from the CA`);
  }

  /** RFC 8555, section 8.1. */
  async keyAuthorization(token: string): Promise<string> {
    return `${token}.${await calculateJwkThumbprint(this.publicKey)}`;
  }

  /** Without a signature. @param doing begins the text of an error */
  async get(doing: string, url: string, method = 'GET'): Promise<HttpAnswer> {
    const answer = await this.#http.send({ url, method, headers: AGENT, signal: this.#signal });
    if (answer.status >= 300) throw new Refusal(doing, answer, this.#mount.clock.nowMs());
    return answer;
  }

  /** Signed by the account. Without a payload it reads. */
  async post(doing: string, target: unknown, payload?: object): Promise<HttpAnswer> {
    const url = this.checkedUrl(doing, target);
    const who = this.#account.url === '' ? { jwk: this.publicKey } : { kid: this.#account.url };
    const headers = { ...AGENT, 'content-type': 'application/jose+json' };
    for (let tried = 1; ; tried++) {
      const signed = await new FlattenedSign(new TextEncoder().encode(payload ? JSON.stringify(payload) : ''))
        .setProtectedHeader({ alg: 'ES256', nonce: await this.#nonce(), url, ...who })
        .sign(this.#key);
      const body = JSON.stringify(signed);
      const answer = await this.#http.send({ url, method: 'POST', headers, body, signal: this.#signal });
      const next = textIn(answer.headers['replay-nonce']);
      if (next !== '') this.#nonces.push(next);
      if (answer.status < 300) return answer;
      const refusal = new Refusal(doing, answer, this.#mount.clock.nowMs());
      if (refusal.kind !== 'badNonce' || tried === NONCE_TRIES) throw refusal;
    }
  }

  async read(doing: string, url: unknown): Promise<Json> {
    return readJson(await this.post(doing, url), doing);
  }

  async #nonce(): Promise<string> {
    const kept = this.#nonces.pop();
    if (kept !== undefined) return kept;
    const { headers } = await this.get('requesting a nonce', await this.urlOf('newNonce'), 'HEAD');
    return textIn(headers['replay-nonce']);
  }
}
