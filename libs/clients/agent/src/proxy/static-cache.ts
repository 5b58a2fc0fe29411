import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { ApiClient, codesOf } from '@coffer/api-client';
import type { ResponseCode } from '@coffer/api-client';
import { fromBytesText } from '@coffer/go-template';
import { SerialQueue, canonicalMountType } from '@coffer/kernel';
import type { StaticCacheConfig } from '../config/agent-config.ts';
import { isExpected } from '../expected-failure.ts';
import { pause } from '../pause.ts';
import { followChanges } from '../secrets/change-feed.ts';
import { isOfKv } from '../secrets/query.ts';
import type { AgentWorld } from '../world.ts';
import { namespaceOf, segmentsOf } from './configured-namespace.ts';
import { forward, pathOf } from './forward.ts';
import type { Forwarded, ServerAnswer } from './forward.ts';
import type { CachedAnswer, Eviction } from './lease-cache.ts';
import { parsedAnswer } from './parsed-answer.ts';
import { StaticReaders, capabilitiesOf } from './static-readers.ts';
import type { SecretPlace as Secret } from './static-readers.ts';

interface Entry {
  readonly secret: Secret;
  readonly answer: CachedAnswer;
  /** Of the response without its request ID. */
  readonly digest: string;
  /** When it was read, and when its version is deleted (`delete_version_after`), in wall-clock milliseconds. */
  readonly atMs: number;
  readonly endMs: number;
}

const ENTRIES_MAX = 10_000;
const BYTES_MAX = 64 * 1024 * 1024;
/** A secret is read again after so long: no event tells of a mount that was disabled or moved. */
const REREAD_MS = 300_000;
/** Headers with which a client asks for more than the stored secret, or is authorized differently. */
const UNCACHED_HEADERS = [
  'authorization',
  'x-forwarded-for',
  'x-vault-index',
  'x-vault-mfa',
  'x-vault-policy-override',
  'x-vault-wrap-ttl',
];
/** Where version 2 of KV changes a secret; a subscriber needs the right to each. */
const CHANGED_AT = ['data', 'metadata', 'delete', 'undelete', 'destroy'];
/** These change secrets that their path does not name. */
const BULK_WRITE = /\/sys\/(secrets\/(copy|move|recover)|storage\/raft\/snapshot(-force)?)$/;
const OUTAGE_CODES: readonly ResponseCode[] = ['sealed', 'no-active-node', 'deadline-exceeded'];

/** The proxy's cache of KV secrets. Events of the server keep it up to date; without them nothing is cached. */
export class StaticCache {
  readonly #config: StaticCacheConfig;
  readonly #world: AgentWorld;
  readonly #readers: StaticReaders;
  readonly #entries = new Map<string, Entry>();
  /** Reads that are under way. One that is taken out may have been overtaken by a change, and is not cached. */
  readonly #reads = new Set<{ readonly secret: Secret }>();
  /** Keys of changed secrets that wait to be read again. */
  readonly #queued = new Set<string>();
  #bytes = 0;
  /** The auto-auth token, from when the server has accepted its subscription. */
  #subscriber: string | undefined;
  readonly #rereading = new SerialQueue();
  #isPolicyTold = false;

  constructor(config: StaticCacheConfig, world: AgentWorld) {
    this.#config = config;
    this.#world = world;
    this.#readers = new StaticReaders(world);
  }

  /** Verifies the access of tokens, and with it the secrets, until it is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#world;
    const refreshMs = this.#config.refreshSeconds * 1000;
    await Promise.all([
      every(clock, refreshMs, signal, () => this.#refresh(this.#config.isPessimistic)),
      refreshMs > REREAD_MS && every(clock, REREAD_MS, signal, () => this.#refresh(false)),
    ]);
  }

  /**
   * Subscribes to changes with the auto-auth token, until it is aborted.
   *
   * @param refused is called where the server rejects the token
   */
  async follow(token: string, refused: () => void, signal: AbortSignal): Promise<void> {
    const changed = (paths: readonly string[] | undefined): void => {
      this.#subscriber = token;
      // Events name paths within their namespace. One of another namespace costs a read, and does no harm.
      this.#reread(this.#drop(({ fullPath }) => paths?.some((path) => fullPath.endsWith(slashed(path))) ?? true));
    };
    await followChanges(token, this.#world, { changed, refused }, signal, ['*']);
    if (signal.aborted) return;
    this.#world.log.warn('static secrets are not cached: the auto-auth token cannot subscribe to KV events');
    this.#subscriber = undefined;
    this.evict('all', '');
  }

  /** The age is in whole seconds. */
  find(request: Forwarded, token: string): { readonly answer: CachedAnswer; readonly ageSeconds: number } | undefined {
    const entry = this.#entries.get(secretOf(request)?.key ?? '');
    const nowMs = this.#world.clock.nowMs();
    if (!entry || nowMs >= entry.endMs || this.#readers.digestFor(token, entry.secret.key) !== entry.digest)
      return undefined;
    return { answer: entry.answer, ageSeconds: Math.max(Math.floor((nowMs - entry.atMs) / 1000), 0) };
  }

  /** Runs `ask`, which gets the server's answer: a secret is cached, and one that was written is evicted. */
  async around<A extends CachedAnswer | ServerAnswer>(
    request: Forwarded,
    token: string,
    ask: () => Promise<A>,
  ): Promise<A> {
    const secret = token === '' ? undefined : secretOf(request);
    const read = secret && { secret };
    const grant = secret && this.#readers.expect(token, secret);
    const isWrite = !['GET', 'HEAD', 'LIST', 'SCAN'].includes(request.method);
    if (read) this.#reads.add(read);
    try {
      const answer = await ask();
      const entry = secret && this.#entryOf(secret, answer);
      if (secret && !entry && !isOutage(answer)) this.#readers.deny(token, secret.key);
      if (secret && answer.status === 404) this.#drop(({ key }) => key === secret.key);
      if (isTokenInvalid(answer)) this.#readers.deny(token);
      if (isWrite && answer.status < 300 && BULK_WRITE.test(fullPathOf(request))) this.#reread(this.#drop(() => true));
      if (read && entry && grant) await this.#keepFor(read, entry, grant);
      return answer;
    } finally {
      if (read) this.#reads.delete(read);
      // The event may come after the client's next read.
      if (isWrite) this.#drop((one) => isSameSecret(one.fullPath, fullPathOf(request)));
    }
  }

  /** As `cache-clear` and revocations name what is forgotten. */
  evict(kind: Eviction, value: string): void {
    if (kind === 'all' || kind === 'request_path') this.#drop(({ path }) => kind === 'all' || path === pathOf(value));
    if (kind === 'all') this.#readers.evict(() => true);
    if (kind === 'token') this.#readers.evict((token) => token === value);
    if (kind === 'token_accessor') this.#readers.evict((_token, accessor) => accessor === value);
  }

  async #keepFor(
    read: { readonly secret: Secret },
    entry: Entry,
    grant: (digest: string) => Promise<void>,
  ): Promise<void> {
    const { secret } = read;
    try {
      if (!this.#entries.has(secret.key) && !(await this.#isHeardOf(secret))) return;
      await grant(entry.digest);
      if (this.#reads.has(read)) this.#store(entry);
    } catch (error) {
      if (!isExpected(error)) throw error;
      this.#world.log.warn('a static secret is not cached: access to it could not be checked', { error });
    }
  }

  /** Whether the subscription brings the events of a secret. @throws ApiError, ConnectionError */
  async #isHeardOf({ fullPath }: Secret): Promise<boolean> {
    const { settings, log } = this.#world;
    const home = `${slashed(settings.namespace ?? '')}/`;
    if (this.#subscriber === undefined || !fullPath.startsWith(home)) return false;
    const path = fullPath.slice(home.length);
    const paths = [...new Set([path, ...CHANGED_AT.map((part) => path.replace('/data/', `/${part}/`))])];
    const has = await capabilitiesOf(new ApiClient({ ...settings, token: this.#subscriber, retriesMax: 0 }), paths);
    const missing = paths.filter((one) => !has(one, 'subscribe'));
    if (missing.length > 0 && !this.#isPolicyTold)
      log.warn(
        'the auto-auth token lacks "subscribe" on a secret: it is not cached, or its deletion is detected late',
        {
          paths: missing.join(', '),
        },
      );
    this.#isPolicyTold ||= missing.length > 0;
    return !missing.includes(path);
  }

  /** Undefined for all that is not a secret of KV. */
  #entryOf(secret: Secret, { status, headers, body }: CachedAnswer | ServerAnswer): Entry | undefined {
    if (status !== 200 || !Buffer.isBuffer(body)) return undefined;
    const response = parsedAnswer(body);
    if (!response || canonicalMountType('secret', response.mount_type ?? '') !== 'kv') return undefined;
    if (response.wrap_info || !isOfKv(response)) return undefined;
    const { deletion_time: deletion } = (response.data?.metadata ?? {}) as { readonly deletion_time?: unknown };
    const endMs = Date.parse(String(deletion)) || Number.POSITIVE_INFINITY;
    const digest = hash('sha256', body.toString().replace(response.request_id ?? '', ''));
    return { secret, answer: { status, headers, body }, digest, atMs: this.#world.clock.nowMs(), endMs };
  }

  #store(entry: Entry): void {
    const before = this.#entries.get(entry.secret.key);
    const bytes = this.#bytes - (before?.answer.body.length ?? 0) + entry.answer.body.length;
    if (bytes > BYTES_MAX || (!before && this.#entries.size >= ENTRIES_MAX)) return this.#remove(entry.secret.key);
    this.#entries.set(entry.secret.key, entry);
    this.#bytes = bytes;
  }

  #remove(key: string): void {
    this.#bytes -= this.#entries.get(key)?.answer.body.length ?? 0;
    this.#entries.delete(key);
  }

  /** @returns the secrets that were cached, or were about to be */
  #drop(isMeant: (secret: Secret) => boolean): readonly Secret[] {
    const meant = [...this.#entries.values(), ...this.#reads].filter(({ secret }) => isMeant(secret));
    for (const one of meant) {
      this.#reads.delete(one);
      this.#remove(one.secret.key);
    }
    return meant.map(({ secret }) => secret);
  }

  async #refresh(isPessimistic: boolean): Promise<void> {
    for (const token of this.#readers.tokens())
      for (const secret of this.#readers.placesOf(token))
        if (!(await this.#verify(token, secret)) && isPessimistic) this.#readers.deny(token);
    this.#readers.prune();
    const wanted = this.#readers.keys();
    for (const key of this.#entries.keys()) if (!wanted.has(key)) this.#remove(key);
  }

  /** One after the other, for each token that has access. */
  #reread(secrets: readonly Secret[]): void {
    for (const secret of secrets) {
      if (this.#queued.has(secret.key)) continue;
      this.#queued.add(secret.key);
      void this.#rereading.take(async () => {
        this.#queued.delete(secret.key);
        for (const token of this.#readers.tokens()) if (!(await this.#verify(token, secret))) break;
      });
    }
  }

  /**
   * Repeats a token's read, if it has access. Capabilities do not tell of control groups, required wrapping or denied
   * parameters: only the request itself does.
   *
   * @returns false in an outage
   */
  async #verify(token: string, { key, url, namespace, path }: Secret): Promise<boolean> {
    if (this.#readers.digestFor(token, key) === undefined) return true;
    const headers = { 'x-vault-token': token, 'x-vault-namespace': namespace, 'x-vault-request': 'true' };
    const request = { method: 'GET', url, headers, body: Buffer.alloc(0) };
    const warn = (cause: object): void => this.#world.log.warn('failed to refresh a static secret', { path, ...cause });
    try {
      const answer = await this.around(request, token, async () => {
        const found = await forward(this.#world, request);
        return { ...found, body: await buffer(found.body) };
      });
      if (!isOutage(answer)) return true;
      warn({ status: answer.status });
    } catch (error) {
      if (!isExpected(error) && (error as NodeJS.ErrnoException).code !== 'ECONNRESET') throw error;
      warn({ error });
    }
    return false;
  }
}

async function every(
  clock: AgentWorld['clock'],
  periodMs: number,
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  while (await pause(clock, periodMs, signal)) await work();
}

/** A body that is passed on as a stream has not been read. */
const codesIn = ({ status, headers, body }: CachedAnswer | ServerAnswer): readonly ResponseCode[] =>
  codesOf({ status, headers, body: Buffer.isBuffer(body) ? body : Buffer.alloc(0) });

const isTokenInvalid = (answer: CachedAnswer | ServerAnswer): boolean =>
  answer.status === 403 && codesIn(answer).includes('invalid-token');

/** The server is sealed or has no leader, or a load balancer responds in its place. Any other error is a refusal. */
function isOutage(answer: CachedAnswer | ServerAnswer): boolean {
  const { status, body } = answer;
  if (status < 500) return false;
  const isFromServer = Buffer.isBuffer(body) && Array.isArray(parsedAnswer(body)?.errors);
  return isFromServer ? codesIn(answer).some((code) => OUTAGE_CODES.includes(code)) : status >= 502;
}

const slashed = (path: string): string =>
  segmentsOf(path)
    .map((name) => `/${name}`)
    .join('');

function fullPathOf(request: Forwarded): string {
  const namespace = slashed(fromBytesText(namespaceOf(request)));
  return (namespace === '/root' ? '' : namespace) + slashed(pathOf(request.url));
}

/** Undefined for a request that is more than the read of a secret, or of one of its versions. */
function secretOf(request: Forwarded): Secret | undefined {
  const { method, url, headers } = request;
  if (method !== 'GET' || !/^[^?]*[^?/](\?(version=\d+)?)?$/.test(url)) return undefined;
  if (UNCACHED_HEADERS.some((name) => headers[name])) return undefined;
  const namespace = namespaceOf(request);
  return { key: JSON.stringify([namespace, url]), namespace, url, path: pathOf(url), fullPath: fullPathOf(request) };
}

/** Version 2 of KV writes at paths that differ from the one that is read in a single name: `destroy` for `data`. */
function isSameSecret(read: string, written: string): boolean {
  const [a, b] = [read.split('/'), written.split('/')];
  const differing = b.filter((name, at) => name !== a[at]);
  return (
    a.length === b.length &&
    differing.length <= 1 &&
    differing.every((name) => name === 'import' || CHANGED_AT.includes(name))
  );
}
