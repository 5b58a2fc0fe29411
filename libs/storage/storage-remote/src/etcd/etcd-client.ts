import type { ClientRequest } from 'node:http';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { closedError } from '../closed-error.ts';
import { HttpTransport, NotSent } from '../http/http-transport.ts';
import type { ClientTls, HttpQuestion } from '../http/http-transport.ts';
import { Unreachable } from '../remote-store.ts';
import type { TxnRequest, TxnResponse } from './etcd-api.ts';

export interface EtcdConnection {
  /** Client URLs, e.g. `https://10.0.0.1:2379`: the first that answers is used until it does not. */
  readonly addresses: readonly string[];
  readonly username?: string;
  /** Secret. */
  readonly password?: string;
  /**
   * Asked for each new connection: certificates are replaced while nodes run.
   *
   * @throws Error where they cannot be read
   */
  readonly tls?: () => ClientTls;
  readonly requestMsMax: number;
}

/** An answer of the gateway that is none: gRPC's status, by number. */
interface Failure {
  readonly code?: number;
  readonly message?: string;
  readonly error?: string;
}

/** gRPC's status codes that are told apart. */
const INVALID_ARGUMENT = 3;
const RESOURCE_EXHAUSTED = 8;
const UNAUTHENTICATED = 16;
/** Cancelled, unknown, deadline exceeded, out of range (compacted), unavailable: asked again. */
const PASSING: ReadonlySet<number> = new Set([1, 2, 4, 11, 14]);
const WATCH_AGAIN_MS = 1000;
/** The flag is on by default, but etcd 3.4 started with `--config-file` has it off. */
const GATEWAY_HINT = 'its JSON gateway is off; set "enable-grpc-gateway: true" in the configuration file of etcd';

/** With several addresses a silent one is left before a reader has lost patience, in milliseconds. */
const ATTEMPT_MS_MAX_OF_SEVERAL = 2000;

/**
 * A client of etcd's JSON gateway, which etcd serves beside gRPC unless `enable-grpc-gateway` is off: no library is
 * needed for the three calls that this program makes.
 */
export class EtcdClient {
  readonly #settings: EtcdConnection;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #transport: HttpTransport;
  #at = 0;
  #token: string | undefined;
  #dateMs = Number.NaN;
  #watching: ClientRequest | undefined;
  #cancelWatch: CancelTimer | undefined;

  constructor(settings: EtcdConnection, clock: Clock, log: Log) {
    this.#settings = settings;
    this.#clock = clock;
    this.#log = log;
    this.#transport = new HttpTransport('etcd', () => settings.tls?.() ?? {}, clock, log);
  }

  /** @throws Unreachable: it may have taken effect; StorageError: it was refused */
  async txn(request: TxnRequest): Promise<TxnResponse> {
    return (await this.#authorized('/v3/kv/txn', request)) as TxnResponse;
  }

  /** etcd's API tells no time, but every answer carries its server's, to the second (RFC 9110, Date). */
  async nowMs(): Promise<number> {
    await this.txn({ success: [] });
    return this.#dateMs + 500;
  }

  async #authorized(path: string, body: unknown): Promise<unknown> {
    const { username } = this.#settings;
    if (username === undefined) return this.#anywhere(path, body);
    for (let attempt = 0; ; attempt++) {
      this.#token ??= await this.#authenticate(username);
      try {
        return await this.#anywhere(path, body);
      } catch (error) {
        // Tokens end after some minutes.
        if (!(error instanceof TokenEnded) || attempt > 0) throw error;
        this.#token = undefined;
      }
    }
  }

  async #authenticate(name: string): Promise<string> {
    const answer = await this.#anywhere('/v3/auth/authenticate', { name, password: this.#settings.password ?? '' });
    const { token } = answer as { readonly token?: string };
    if (token === undefined) throw new StorageError('disk', 'etcd returned no token for the configured username');
    return token;
  }

  /** Where a request could not even be sent, the next address is tried. */
  async #anywhere(path: string, body: unknown): Promise<unknown> {
    const { addresses } = this.#settings;
    for (let attempt = 1; ; attempt++) {
      if (this.#transport.closed) throw closedError();
      const at = this.#at;
      try {
        return await this.#post(addresses[at % addresses.length] ?? '', path, body);
      } catch (error) {
        if (error instanceof Unreachable && this.#at === at) this.#at++;
        if (!(error instanceof NotSent) || attempt >= addresses.length) throw error;
      }
    }
  }

  async #post(address: string, path: string, body: unknown): Promise<unknown> {
    const { addresses, requestMsMax } = this.#settings;
    const patienceMs = addresses.length > 1 ? Math.min(requestMsMax, ATTEMPT_MS_MAX_OF_SEVERAL) : requestMsMax;
    const answer = await this.#transport.ask(new URL(path, address), this.#question(body), patienceMs);
    this.#dateMs = Date.parse(answer.headers.date ?? '');
    return answerOf(answer.status, answer.text);
  }

  #question(body: unknown): HttpQuestion {
    const headers = {
      'content-type': 'application/json',
      ...(this.#token === undefined ? {} : { authorization: this.#token }),
    };
    return { method: 'POST', headers, body: JSON.stringify(body) };
  }

  /** Calls back after each change of a key, and after each time that some may have been missed. */
  watch(key: string, listener: () => void): void {
    if (this.#transport.closed) return;
    const { addresses } = this.#settings;
    const url = new URL('/v3/watch', addresses[this.#at % addresses.length]);
    const question = this.#question({ create_request: { key } });
    const { request, response: opened } = this.#transport.open(url, question);
    opened.then(
      (response) => {
        response.on('data', listener);
        response.on('error', () => undefined);
        response.on('close', () => this.#watchAgain(key, listener));
      },
      (error: unknown) => {
        this.#log.debug('cannot watch etcd', { error });
        this.#watchAgain(key, listener);
      },
    );
    this.#watching = request;
  }

  #watchAgain(key: string, listener: () => void): void {
    if (this.#transport.closed) return;
    this.#cancelWatch?.();
    this.#cancelWatch = this.#clock.after(WATCH_AGAIN_MS, () => this.watch(key, listener));
  }

  close(): void {
    this.#cancelWatch?.();
    this.#transport.close();
    this.#watching?.destroy();
  }
}

class TokenEnded extends Error {}

/** @throws Unreachable, StorageError, TokenEnded */
function answerOf(status: number, text: string): unknown {
  let answer: unknown;
  try {
    answer = JSON.parse(text);
  } catch (cause) {
    const hint = status === 404 ? `: ${GATEWAY_HINT}` : '';
    throw new Unreachable(`etcd returned status ${String(status)} without JSON${hint}`, { cause });
  }
  if (status === 200) return answer;
  const { code = -1, message, error } = answer as Failure;
  const said = message ?? error ?? 'no reason given';
  if (code === UNAUTHENTICATED) throw new TokenEnded(said);
  if (PASSING.has(code)) throw new Unreachable(`etcd: ${said}`);
  // etcd has no codes of its own for these two.
  if (code === INVALID_ARGUMENT && /too large|too many operations/.test(said))
    throw new StorageError(
      'too-large',
      `etcd rejected a request (${said}): see its --max-request-bytes, --max-txn-ops`,
    );
  if (code === RESOURCE_EXHAUSTED && /too many requests/.test(said)) throw new Unreachable(`etcd: ${said}`);
  throw new StorageError('disk', `etcd rejected a request (status ${String(code)}): ${said}`);
}
