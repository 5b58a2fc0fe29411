import type { LeasesByToken, TokenEntry, TokenStore, TokenTaker } from '@coffer/core-api';
import { encodeJson, keyPages, parseFrozen, pauseOf } from '@coffer/core-records';
import { trustedMs, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { raiseWatermark } from './expiry-watermarks.ts';
import { childrenOf, encode, tokenKey } from './records.ts';
import type { TokenTaskDeps, TokenTasks } from './token-tasks.ts';

/** By salted token ID, for all namespaces. Each record has one scheduled task. */
const SESSION_KEYS = 'sys/token/session/';
/** A minute more than the idle timeout of the cookie, so that the cookie expires first. */
const SESSION_TTL_MS = 16 * 60_000;
/** Dependents may be renewed or revoked early, so their expiry does not say when to check again. */
const RECHECK_MS = 15 * 60_000;
const PAGE = 128;

interface SessionRecord {
  /** 0 after a lock. */
  readonly expiresMs: number;
  /** The last expiry of a batch token that depends on the session: batch tokens are in no index. */
  readonly retainUntilMs: number;
}

/** A credential that is revoked with a token. */
export interface Dependent {
  readonly type: 'lease' | 'token';
  /** The path of a lease, or the display name of a token. */
  readonly name: string;
  /** With its slash; '' for the root. */
  readonly namespacePath: string;
  /** Of a lease that can be renewed. */
  readonly leaseId?: string;
  /** Its own expiry or that of an ancestor, whichever is first. Infinity: never. */
  readonly expiresMs: number;
}

type Deps = TokenTaskDeps & { readonly leases: () => Pick<LeasesByToken, 'ofToken'> };
type Tokens = Pick<TokenStore, 'bySaltedId'> & Pick<TokenTaker, 'inTransaction' | 'consume'>;

const parseSession = (bytes: Uint8Array): SessionRecord => parseFrozen(bytes) as SessionRecord;

/**
 * Tracks the tokens of web UI logins. Such a token authenticates nothing once its session has ended. It is revoked
 * when no lease or child token depends on it any more.
 */
export class UiSessions {
  readonly #deps: Deps;
  readonly #tasks: TokenTasks;
  readonly #tokens: Tokens;

  constructor(deps: Deps, tasks: TokenTasks, tokens: Tokens) {
    this.#deps = deps;
    this.#tasks = tasks;
    this.#tokens = tokens;
  }

  /** Synchronous where the record, or its absence, is cached. */
  hasEnded(saltedId: string, reader: Pick<Transaction, 'getParsed'> = this.#deps.backend): MaybePromise<boolean> {
    const found = reader.getParsed(SESSION_KEYS + saltedId, parseSession);
    return whenReady(found, (record) => record !== undefined && record.expiresMs <= this.#deps.clock.nowMs());
  }

  /** Starts a session, or restarts its idle timeout. One that has ended stays so. */
  async extend(tx: Transaction, token: TokenEntry): Promise<void> {
    await this.#setExpiry(tx, token, this.#deps.clock.nowMs() + SESSION_TTL_MS);
  }

  /** Ends a session, and revokes its token unless something depends on it. */
  async end(tx: Transaction, token: TokenEntry): Promise<void> {
    const record = await this.#setExpiry(tx, token, 0);
    const entry = await this.#tokens.inTransaction(tx, token.saltedId);
    if (entry && !(await this.#isNeeded(token.saltedId, record))) this.#tokens.consume(tx, entry);
    // Unchanged: the token's writes in flight conflict with this, and its subscriptions are authorized again.
    else if (entry) tx.put(tokenKey(entry.saltedId), encode(entry));
  }

  /** Keeps the parent of a new batch token, if it belongs to a session. */
  async retainParent(tx: Transaction, { parent, expiresMs }: TokenEntry): Promise<void> {
    const record = parent === '' ? undefined : await tx.getParsed(SESSION_KEYS + parent, parseSession);
    if (record && record.retainUntilMs < expiresMs)
      tx.put(SESSION_KEYS + parent, encodeJson({ ...record, retainUntilMs: expiresMs }));
  }

  /** The scheduled task: revokes the token of an ended session, or schedules the next check. */
  async expire(tx: Transaction, saltedId: string): Promise<void> {
    const record = await tx.getParsed(SESSION_KEYS + saltedId, parseSession);
    if (!record) return;
    const nowMs = trustedMs(this.#deps.clock);
    const entry = await this.#tokens.inTransaction(tx, saltedId);
    const untilMs = Math.max(record.expiresMs, record.retainUntilMs);
    const isKept =
      untilMs > nowMs ||
      (entry && (await this.#isNeeded(saltedId, record))) ||
      // The token and its dependents may only appear expired.
      pauseOf(this.#deps, 'expiry') !== undefined;
    if (isKept) {
      this.#tasks.schedule(tx, 'expire-session', saltedId, untilMs > nowMs ? untilMs : nowMs + RECHECK_MS);
      return;
    }
    // Nothing but this record rejects the batch token of an ended session.
    if (!entry && record.retainUntilMs > 0) await raiseWatermark(tx, nowMs);
    tx.delete(SESSION_KEYS + saltedId);
    if (entry) this.#tokens.consume(tx, entry);
  }

  /** The leases and the child service tokens of a token and of its descendants. @param untilMs its expiry */
  async *dependents(saltedId: string, untilMs = Infinity): AsyncGenerator<Dependent> {
    for await (const { id, renewable, namespace, path, expiresMs } of this.#deps.leases().ofToken(saltedId))
      yield {
        type: 'lease',
        name: namespace.path + path,
        namespacePath: namespace.path,
        expiresMs: Math.min(expiresMs || Infinity, untilMs),
        ...(renewable ? { leaseId: id } : {}),
      };
    const prefix = childrenOf(saltedId);
    for await (const keys of keyPages(this.#deps.backend, prefix, PAGE))
      for (const key of keys) {
        const child = await this.#tokens.bySaltedId(key.slice(prefix.length));
        if (!child) continue;
        const expiresMs = Math.min(child.expiresMs || Infinity, untilMs);
        yield { type: 'token', name: child.displayName, namespacePath: child.namespace.path, expiresMs };
        yield* this.dependents(child.saltedId, expiresMs);
      }
  }

  async #isNeeded(saltedId: string, { retainUntilMs }: SessionRecord): Promise<boolean> {
    return retainUntilMs > this.#deps.clock.nowMs() || !(await this.dependents(saltedId).next()).done;
  }

  async #setExpiry(tx: Transaction, token: TokenEntry, expiresMs: number): Promise<SessionRecord> {
    const key = SESSION_KEYS + token.saltedId;
    const stored = await tx.getParsed(key, parseSession);
    const nowMs = this.#deps.clock.nowMs();
    if (stored && stored.expiresMs <= nowMs) return stored;
    const record = { retainUntilMs: token.type === 'batch' ? token.expiresMs : 0, ...stored, expiresMs };
    tx.put(key, encodeJson(record));
    if (!stored) this.#tasks.schedule(tx, 'expire-session', token.saltedId, nowMs + SESSION_TTL_MS);
    return record;
  }
}
