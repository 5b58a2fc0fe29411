import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { closedError } from '../closed-error.ts';
import { HttpTransport } from '../http/http-transport.ts';
import type { ClientTls, HttpAnswer, HttpQuestion } from '../http/http-transport.ts';
import { Refused, Throttled } from '../refused.ts';
import { Unreachable } from '../remote-store.ts';

export interface ConsulConnection {
  /** Of an agent or a server, e.g. `https://127.0.0.1:8500`. */
  readonly url: string;
  /** A Unix socket to connect to, instead of the URL's host. */
  readonly socketPath?: string;
  /** Of Consul's ACL. Secret. */
  readonly token?: string;
  /**
   * Asked for each new connection: certificates are replaced while nodes run.
   *
   * @throws Error where they cannot be read
   */
  readonly tls?: () => ClientTls;
  readonly requestMsMax: number;
}

/** One step of a transaction. */
export interface KvOperation {
  readonly Verb: 'set' | 'cas' | 'delete' | 'delete-tree' | 'get-tree' | 'check-index' | 'check-not-exists';
  readonly Key: string;
  /** In base64. */
  readonly Value?: string;
  readonly Index?: number;
}

export interface KvEntry {
  readonly Key: string;
  /** In base64; null: empty, or not told. */
  readonly Value: string | null;
  readonly ModifyIndex: number;
}

interface TxnAnswer {
  readonly Results: readonly { readonly KV: KvEntry }[] | null;
  readonly Errors: readonly { readonly What: string }[] | null;
}

/** How `cas`, `check-index` (twice) and `check-not-exists` fail. All else is a refusal, and may name any key. */
const COMPARED = /index is stale$|^failed index check|^failed to check index|^key ".*" exists$/;
const ABSENT = /^failed to check index, key ".*" doesn't exist$/;
const AUTHORIZE = 'internal/acl/authorize';
const WATCH_AGAIN_MS = 1000;
/** Consul answers a watch after this time even if nothing changed, with up to a sixteenth more. */
const WATCH_SECONDS = 60;
const WATCH_MS_MAX = 70_000;

/** A client of the few calls of Consul's HTTP API that this program makes. */
export class ConsulClient {
  readonly #settings: ConsulConnection;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #transport: HttpTransport;
  #cancelWatch: CancelTimer | undefined;

  constructor(settings: ConsulConnection, clock: Clock, log: Log) {
    this.#settings = settings;
    this.#clock = clock;
    this.#log = log;
    this.#transport = new HttpTransport('Consul', () => settings.tls?.() ?? {}, clock, log);
  }

  /**
   * @returns what was read or written; undefined where a comparison failed: then nothing was written
   * @throws Unreachable: it may have taken effect; StorageError: it was refused
   */
  async txn(operations: readonly KvOperation[]): Promise<readonly KvEntry[] | undefined> {
    const { Results, Errors } = await this.#transact(operations);
    return Errors?.length ? undefined : (Results ?? []).map(({ KV }) => KV);
  }

  /** A comparison is denied where a read is only filtered. @throws Refused if the token may not read one of them */
  async areAbsent(keys: readonly string[]): Promise<boolean> {
    const { Errors } = await this.#transact(keys.map((Key) => ({ Verb: 'check-index', Key, Index: 0 })));
    return Errors?.filter(({ What }) => ABSENT.test(What)).length === keys.length;
  }

  async #transact(operations: readonly KvOperation[]): Promise<TxnAnswer> {
    const body = JSON.stringify(operations.map((KV) => ({ KV })));
    const { status, text } = await this.#ask('txn?consistent', { method: 'PUT', body });
    if (status === NOT_FOUND) throw refused(`status 404: ${text}`);
    const answer = JSON.parse(text) as TxnAnswer;
    const refusal = answer.Errors?.find(({ What }) => !COMPARED.test(What));
    if (refusal) throw refused(refusal.What);
    if (status === CONFLICT && !answer.Errors?.length) throw refused(`status 409: ${text}`);
    return answer;
  }

  /**
   * All keys that begin with a prefix.
   *
   * @param folded those of a folder below it are told once, by its name
   * @throws Refused unless the token may write all keys of the prefix: the list might lack some
   */
  async keys(prefix: string, folded: boolean): Promise<readonly string[]> {
    const query = `keys&consistent${folded ? '&separator=/' : ''}`;
    const { status, headers, text } = await this.#ask(`kv/${pathOf(prefix)}?${query}`, { method: 'GET' });
    if (headers['x-consul-results-filtered-by-acls'] === 'true') throw refused('the keys were filtered by ACLs');
    // An agent may know an outdated policy, so the servers confirm an empty list. Only their denial matters.
    if (status === NOT_FOUND) await this.areAbsent([prefix]);
    if (!(await this.#mayWriteAll(prefix)))
      throw refused(`an ACL rule has denied access below ${prefix}, so its list may be incomplete`);
    return status === NOT_FOUND ? [] : (JSON.parse(text) as string[]);
  }

  /**
   * Consul marks a filtered list only since 1.11, and never for the anonymous token. No documented call tells whether a
   * rule hides keys below a prefix, so this asks the endpoint of Consul's UI.
   *
   * @throws Refused if Consul does not say
   */
  async #mayWriteAll(prefix: string): Promise<boolean> {
    const body = JSON.stringify([{ Resource: 'key', Segment: prefix, Access: 'write-prefix' }]);
    const answer = await this.#send(AUTHORIZE, { method: 'POST', body });
    const { status, text } = answer;
    if (status === UNAUTHORIZED && text.includes('ACL support disabled')) return true;
    if (status !== 200 && status !== TOO_MANY && status < 500) {
      const reason = `Consul did not confirm that a list is complete (status ${String(status)}: ${text.trim()})`;
      throw new Refused('permissions', reason, { how: `A proxy in front of Consul must pass POST /v1/${AUTHORIZE}` });
    }
    const [verdict] = JSON.parse(accepted(answer).text) as readonly { readonly Allow?: boolean }[];
    return verdict?.Allow === true;
  }

  /** Tells the agent something. @throws Unreachable, StorageError where it does not take it */
  async tell(path: string, body: object): Promise<void> {
    const { status, text } = await this.#ask(path, { method: 'PUT', body: JSON.stringify(body) });
    if (status !== 200) throw refused(text);
  }

  /** By the clock of the agent that is asked: every answer carries it, to the second (RFC 9110, Date). */
  async nowMs(): Promise<number> {
    const answer = await this.#ask('status/leader', { method: 'GET' });
    return Date.parse(answer.headers.date ?? '') + 500;
  }

  /** Calls back after each change of a key, and after each time that some may have been missed. */
  watch(key: string, listener: () => void): void {
    this.#follow(key, listener).catch((error: unknown) => {
      if (this.#transport.closed) return;
      this.#log.debug('cannot watch Consul', { error });
      this.#cancelWatch = this.#clock.after(WATCH_AGAIN_MS, () => this.watch(key, listener));
    });
  }

  /** Asks again and again: Consul answers once the key has another index than the last one. Ends with an error only. */
  async #follow(key: string, listener: () => void): Promise<never> {
    for (let since = 0; ;) {
      const path = `kv/${pathOf(key)}?index=${String(since)}&wait=${String(WATCH_SECONDS)}s`;
      const { headers } = await this.#ask(path, { method: 'GET' }, WATCH_MS_MAX);
      const index = Number(headers['x-consul-index'] ?? 0);
      // Consul answers at once where it is asked without one.
      if (!(index > 0))
        throw new Unreachable("Consul's response has no X-Consul-Index header: check whether a proxy drops it");
      if (index !== since) listener();
      // It goes back where Consul was restored: then it begins anew.
      since = index < since ? 0 : index;
    }
  }

  /** @throws as `accepted` */
  async #ask(path: string, question: HttpQuestion, patienceMs?: number): Promise<HttpAnswer> {
    return accepted(await this.#send(path, question, patienceMs));
  }

  /** @throws Unreachable */
  async #send(path: string, question: HttpQuestion, patienceMs = this.#settings.requestMsMax): Promise<HttpAnswer> {
    if (this.#transport.closed) throw closedError();
    const { url, token, socketPath } = this.#settings;
    const headers = token === undefined ? {} : { 'x-consul-token': token };
    return this.#transport.ask(new URL(`/v1/${path}`, url), { ...question, headers, socketPath }, patienceMs);
  }

  close(): void {
    this.#cancelWatch?.();
    this.#transport.close();
  }
}

const UNAUTHORIZED = 401;
const FORBIDDEN = 403;
const NOT_FOUND = 404;
const CONFLICT = 409;
const TOO_LARGE = 413;
const TOO_MANY = 429;
/** Also the status of the leader's rate limit. */
const UNAVAILABLE = 503;

const pathOf = (key: string): string => key.split('/').map(encodeURIComponent).join('/');

/** @throws Unreachable, StorageError for all answers but these: done, not found, a comparison failed */
function accepted(answer: HttpAnswer): HttpAnswer {
  const { status, text } = answer;
  if (status === 200 || status === CONFLICT || status === NOT_FOUND) return answer;
  const why = text.trim() || `status ${String(status)}`;
  const isThrottled = status === TOO_MANY || (status === UNAVAILABLE && why.includes('rate limit exceeded'));
  if (isThrottled) throw new Throttled(`Consul rejected a request: ${why}`);
  if (status >= 500) throw new Unreachable(`Consul: ${why}`);
  if (status === TOO_LARGE)
    throw new StorageError('too-large', `Consul rejected a request (${text}): see its txn_max_req_len`);
  throw refused(why, status === FORBIDDEN);
}

function refused(why: string, isDenial = /denied|ACL/i.test(why)): Refused {
  const reason = `Consul rejected a request: ${why.trim()}`;
  if (!isDenial) return new Refused('store', reason);
  return new Refused('permissions', reason, { how: 'The token must be allowed to write all keys below path' });
}
