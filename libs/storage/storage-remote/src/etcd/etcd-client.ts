import type { ClientRequest } from 'node:http';
import { sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { closedError } from '../closed-error.ts';
import { HttpTransport, NotSent } from '../http/http-transport.ts';
import type { ClientTls, HttpQuestion } from '../http/http-transport.ts';
import { Unreachable } from '../remote-store.ts';
import type { RangeRequest, RangeResponse, TxnRequest, TxnResponse } from './etcd-api.ts';
import { QuotaExceeded, TokenEnded, answerOf } from './etcd-failure.ts';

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

const WATCH_AGAIN_MS = 1000;
/** A failed login is repeated no sooner, since each costs etcd a password hash; in milliseconds. */
const LOGIN_AGAIN_MS = 1000;
/** Reads avoid transactions for so long after etcd was found full, in milliseconds. */
const FULL_MS = 1000;

/** With several addresses a silent one is left before a reader has lost patience, in milliseconds. */
const ATTEMPT_MS_MAX_OF_SEVERAL = 2000;

/**
 * A client of etcd's JSON gateway, which etcd serves beside gRPC unless `enable-grpc-gateway` is off: no library is
 * needed for the four calls that this program makes.
 */
export class EtcdClient {
  readonly #settings: EtcdConnection;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #transport: HttpTransport;
  readonly #attemptMsMax: number;
  readonly #loginMsMax: number;
  #at = 0;
  /** Resolves to the token. All requests share one login. */
  #login: Promise<string> | undefined;
  /** The next login waits for it, after one that got no verdict. */
  #loginPause: Promise<void> | undefined;
  /** Of the last login, for the watch. */
  #token: string | undefined;
  #fullUntilMs = 0;
  #dateMs = Number.NaN;
  #watching: ClientRequest | undefined;
  #cancelWatch: CancelTimer | undefined;

  /**
   * @param loginMsMax the timeout of a login. It is never shortened as that of other requests is: etcd finishes the
   *   password hash of an abandoned login, so each further attempt would be slower than the last.
   */
  constructor(settings: EtcdConnection, clock: Clock, log: Log, loginMsMax = settings.requestMsMax) {
    const { addresses, requestMsMax } = settings;
    this.#settings = settings;
    this.#attemptMsMax = addresses.length > 1 ? Math.min(requestMsMax, ATTEMPT_MS_MAX_OF_SEVERAL) : requestMsMax;
    this.#loginMsMax = loginMsMax;
    this.#clock = clock;
    this.#log = log;
    this.#transport = new HttpTransport('etcd', () => settings.tls?.() ?? {}, clock, log);
  }

  /** @throws Unreachable: it may have taken effect; StorageError: it was refused */
  async txn(request: TxnRequest): Promise<TxnResponse> {
    return (await this.#authorized('/v3/kv/txn', request)) as TxnResponse;
  }

  /** Reads ranges of one revision, the newest. @throws as `txn` */
  async read(ranges: readonly RangeRequest[]): Promise<TxnResponse> {
    if (this.#clock.monotonicMs() < this.#fullUntilMs) return this.#readOneByOne(ranges);
    try {
      return await this.txn({ success: ranges.map((range) => ({ request_range: range })) });
    } catch (error) {
      if (!(error instanceof QuotaExceeded)) throw error;
      this.#fullUntilMs = this.#clock.monotonicMs() + FULL_MS;
      return this.#readOneByOne(ranges);
    }
  }

  /** As `read`, but asks each member in turn, so that a silent one keeps no node from starting. */
  async readAtStart(ranges: readonly RangeRequest[]): Promise<TxnResponse> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.read(ranges);
      } catch (error) {
        // A failed request has moved this client on to the next address.
        if (!(error instanceof Unreachable) || attempt >= this.#settings.addresses.length) throw error;
      }
    }
  }

  /** Over its quota, etcd 3.4 rejects even a transaction that only reads, but it serves single ranges. */
  async #readOneByOne([first, ...others]: readonly RangeRequest[]): Promise<TxnResponse> {
    const newest = (await this.#authorized('/v3/kv/range', first)) as RangeResponse & Pick<TxnResponse, 'header'>;
    const { header } = newest;
    const pinned = others.map((range) => this.#authorized('/v3/kv/range', { revision: header.revision, ...range }));
    const found = [newest, ...((await Promise.all(pinned)) as RangeResponse[])];
    return { header, succeeded: true, responses: found.map((range) => ({ response_range: range })) };
  }

  /**
   * etcd's API tells no time, but every answer carries its server's, to the second (RFC 9110, Date).
   *
   * @param range any that this user may read
   */
  async nowMs(range: RangeRequest): Promise<number> {
    await this.read([range]);
    return this.#dateMs + 500;
  }

  async #authorized(path: string, body: unknown): Promise<unknown> {
    const { username } = this.#settings;
    if (username === undefined) return this.#anywhere(path, body, undefined);
    for (let attempt = 0; ; attempt++) {
      const login = (this.#login ??= this.#logIn(username));
      try {
        return await this.#anywhere(path, body, await login);
      } catch (error) {
        if (!(error instanceof TokenEnded)) throw error;
        // Another request may have logged in again by now.
        if (this.#login === login) this.#login = undefined;
        if (attempt > 0) throw new Unreachable(error.message, { cause: error });
      }
    }
  }

  async #logIn(name: string): Promise<string> {
    const password = this.#settings.password ?? '';
    await this.#loginPause;
    try {
      const answer = await this.#anywhere('/v3/auth/authenticate', { name, password }, undefined, this.#loginMsMax);
      const { token } = answer as { readonly token?: string };
      if (token === undefined) throw new StorageError('disk', 'etcd returned no token for the configured username');
      this.#token = token;
      // A watch that was opened with the former token may have been denied, which leaves its response open.
      this.#watching?.destroy();
      return token;
    } catch (error) {
      this.#pauseLogins(error);
      throw error;
    }
  }

  /** During the pause, requests fail at once after a rejection. After other failures, they wait for the next login. */
  #pauseLogins(error: unknown): void {
    const forget = (): void => {
      this.#login = undefined;
    };
    if (error instanceof StorageError) {
      this.#clock.after(LOGIN_AGAIN_MS, forget);
      return;
    }
    forget();
    if (!(error instanceof NotSent)) this.#loginPause = sleep(this.#clock, LOGIN_AGAIN_MS);
  }

  /** Where a request could not even be sent, the next address is tried. */
  async #anywhere(
    path: string,
    body: unknown,
    token: string | undefined,
    timeoutMs = this.#attemptMsMax,
  ): Promise<unknown> {
    const { addresses } = this.#settings;
    for (let attempt = 1; ; attempt++) {
      if (this.#transport.closed) throw closedError();
      const at = this.#at;
      try {
        return await this.#post(
          new URL(path, addresses[at % addresses.length]),
          this.#question(body, token),
          timeoutMs,
        );
      } catch (error) {
        if (error instanceof Unreachable && this.#at === at) this.#at++;
        if (!(error instanceof NotSent) || attempt >= addresses.length) throw error;
      }
    }
  }

  async #post(url: URL, question: HttpQuestion, timeoutMs: number): Promise<unknown> {
    const answer = await this.#transport.ask(url, question, timeoutMs);
    this.#dateMs = Date.parse(answer.headers.date ?? '');
    return answerOf(answer.status, answer.text);
  }

  #question(body: unknown, token: string | undefined): HttpQuestion {
    const headers = {
      'content-type': 'application/json',
      ...(token === undefined ? {} : { authorization: token }),
    };
    return { method: 'POST', headers, body: JSON.stringify(body) };
  }

  /** Calls back after each change of a key, and after each time that some may have been missed. */
  watch(key: string, listener: () => void): void {
    if (this.#transport.closed) return;
    const { addresses } = this.#settings;
    const url = new URL('/v3/watch', addresses[this.#at % addresses.length]);
    const question = this.#question({ create_request: { key } }, this.#token);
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
