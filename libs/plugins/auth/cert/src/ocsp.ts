import { createHash } from 'node:crypto';
import { BoundedCache } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { HttpAnswer, HttpClient, HttpRequest } from '@coffer/http-client';
import type { OcspRules } from './entry.ts';
import type { Link } from './judge-client.work.ts';
import { asking, readingStatus } from './ocsp.work.ts';

/** What all servers that were asked say of a certificate; `unknown` where none of them knows. */
type Word = 'good' | 'revoked' | 'unknown';

interface Remembered {
  readonly word: Word;
  readonly untilMs: number;
}

const CACHE_SIZE = 100;
/** For all attempts at one server, in milliseconds. */
const ANSWER_MS_MAX = 10_000;

/** Asks the authorities of certificates whether these were taken back, and remembers the answers while they hold. */
export class OcspClient {
  readonly #http: HttpClient;
  readonly #log: Log;
  #answers = new BoundedCache<string, Remembered>(CACHE_SIZE);
  #size = 0;

  constructor(http: HttpClient, log: Log) {
    this.#http = http;
    this.#log = log;
  }

  /** @param size of answers that are remembered; 0 for the usual number */
  remember(size: number): void {
    if (size === this.#size) return;
    this.#size = size;
    this.#answers = new BoundedCache(size || CACHE_SIZE);
  }

  /**
   * Whether a certificate is good, as far as its authority says. Where nobody says anything, `failOpen` decides.
   *
   * @param issuer undefined where it is not known, so that nobody can be asked
   */
  async isGood(
    certificate: Link,
    issuer: Pick<Link, 'der'> | undefined,
    rules: OcspRules,
    context: RequestContext,
  ): Promise<boolean> {
    const word = issuer ? await this.#wordOn(certificate, issuer, rules, context) : 'unknown';
    return word === 'good' || (word === 'unknown' && rules.failOpen);
  }

  async #wordOn(
    certificate: Link,
    issuer: Pick<Link, 'der'>,
    rules: OcspRules,
    context: RequestContext,
  ): Promise<Word> {
    const key = createHash('sha256')
      .update(JSON.stringify([certificate.der, issuer.der, rules]))
      .digest('base64');
    const known = this.#answers.get(key);
    if (known && known.untilMs > context.nowMs) return known.word;
    const { request, servers } = await context.offLoop(asking, certificate.der, issuer.der);
    const words: Remembered[] = [];
    for (const url of rules.serversOverride?.length ? rules.serversOverride : servers) {
      const said = await this.#ask(url, request, [certificate, issuer], rules, context);
      words.push(said);
      if (said.word === 'revoked' || (said.word === 'good' && !rules.queryAllServers)) break;
    }
    const word = wordOf(words, rules.queryAllServers);
    // A server that said nothing does not shorten what another one has said.
    const untilMs = Math.min(...words.filter((said) => said.word === word).map((said) => said.untilMs));
    if (word !== 'unknown') this.#answers.set(key, { word, untilMs });
    return word;
  }

  async #ask(
    url: string,
    body: Uint8Array,
    [certificate, issuer]: readonly [Link, Pick<Link, 'der'>],
    { caCertificates, retriesMax, ageSecondsMax }: OcspRules,
    { offLoop, nowMs, request: { signal } }: RequestContext,
  ): Promise<Remembered> {
    const silence = (reason: string): Remembered => {
      this.#log.debug('OCSP responder returned no usable status for a certificate', { url, reason });
      return { word: 'unknown', untilMs: 0 };
    };
    const headers = { 'content-type': 'application/ocsp-request', accept: 'application/ocsp-response' };
    try {
      const answer = await this.#send({ url, method: 'POST', headers, body, signal }, retriesMax);
      if (answer.status !== 200) return silence(`status ${String(answer.status)}`);
      const said = await offLoop(readingStatus, answer.body, certificate.der, issuer.der, caCertificates, nowMs);
      if (typeof said === 'string') return silence(said);
      const oldestMs = ageSecondsMax === 0 ? Infinity : said.thisUpdateMs + ageSecondsMax * 1000;
      if (oldestMs < nowMs) return silence('the OCSP response is too old');
      return { word: said.status, untilMs: Math.min(said.nextUpdateMs ?? nowMs, oldestMs) };
    } catch (error) {
      // Another server may answer; where none does, `failOpen` decides.
      if (error instanceof RequestError) return silence(error.message);
      throw error;
    }
  }

  /** @throws RequestError `outside-failed` */
  async #send(request: HttpRequest, retries: number): Promise<HttpAnswer> {
    const late = AbortSignal.timeout(ANSWER_MS_MAX);
    const signal = AbortSignal.any([late, ...(request.signal ? [request.signal] : [])]);
    for (let left = retries; ; left--) {
      try {
        return await this.#http.send({ ...request, signal, idempotent: true });
      } catch (error) {
        if (left === 0 || signal.aborted) throw error;
      }
    }
  }
}

function wordOf(said: readonly Remembered[], all: boolean): Word {
  if (said.some(({ word }) => word === 'revoked')) return 'revoked';
  const good = said.filter(({ word }) => word === 'good');
  return good.length > 0 && (!all || good.length === said.length) ? 'good' : 'unknown';
}
