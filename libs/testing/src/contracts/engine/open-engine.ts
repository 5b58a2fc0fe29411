import { setTimeout } from 'node:timers/promises';
import { headersFor, leaseEnd, withAllowedHeaders } from '@coffer/core-engine-host';
import { parseFrozen } from '@coffer/core-records';
import type { LiveMount } from '@coffer/core-api';
import { visitMount } from '@coffer/core-mounts';
import { systemRandom } from '@coffer/kernel';
import { PathTable, ROOT_NAMESPACE, RequestError, coerceFields } from '@coffer/sdk';
import type {
  AuthMethodType,
  Caller,
  EngineType,
  LeaseTerms,
  LoginRenewal,
  LoginToRenew,
  MountContext,
  MountEvent,
  Operation,
  PathDeclaration,
  Request,
  RequestContext,
  Response,
  SecretGrant,
  SecretType,
} from '@coffer/sdk';
import type { ManualClock } from '../../store/manual-clock.ts';
import { EngineNode, TEST_EVENTS, copiedHome, engineHome, servingType } from './engine-node.ts';
import type { EngineOptions } from './engine-node.ts';
import { served } from './served-request.ts';
import { requireListedGrant } from './listed-grant.ts';

export type { EngineOptions } from './engine-node.ts';

/** An elliptic key where the path makes an RSA key by default, which takes a hundred times as long. */
const quickKey = ({ fields }: PathDeclaration<unknown>): Data =>
  String(fields.key_type?.default).endsWith('rsa') ? { key_type: 'ec' } : {};

/** The caller and its address; by default a service token at 127.0.0.1, without headers. */
export interface Asker {
  readonly remoteAddress?: string;
  readonly caller?: Partial<Caller>;
  /**
   * As a client sends them, but with names in lower case. Handlers see those that the path declares or the mount lets
   * through.
   */
  readonly headers?: Request['headers'];
  /** Of a path that declares `rawBody`. */
  readonly rawBody?: Uint8Array;
  /** As `Connection.clientCertificates`. */
  readonly clientCertificates?: readonly string[];
}

type Data = Readonly<Record<string, unknown>>;

const CALLER: Caller = {
  accessor: 'accessor-1',
  displayName: 'token',
  entityId: '',
  entity: () => undefined,
  policies: ['default'],
  metadata: {},
  tokenType: 'service',
  saltedTokenId: 'salted-1',
  numUses: 0,
  orphan: true,
};

/**
 * One mount of an engine on one node, asked as the pipeline would ask it, but without tokens, policies and audit. Tasks
 * run, and what was left outside is undone, when the clock reaches their time: `clock.advance(0)` for what is due at
 * once.
 */
export class OpenEngine {
  readonly mount: MountContext;
  readonly clock: ManualClock;
  /** Warnings of the last request, about its fields and by its handler. */
  warnings: readonly string[] = [];
  /** The type that serves: of KV the one of the mount's version. */
  type: AuthMethodType;
  readonly #node: EngineNode;
  #engine: unknown;
  #table: PathTable<unknown>;
  /** As last read. Most requests of the contract write nothing. */
  #stored: { readonly writes: number; readonly found: ReadonlyMap<string, string> } | undefined;

  private constructor(node: EngineNode, type: EngineType, engine: unknown) {
    this.type = type;
    this.#engine = engine;
    this.#node = node;
    this.mount = node.mount;
    this.clock = node.home.clock;
    this.#table = new PathTable(type.paths);
    node.tell(() => ({ type: this.type, engine: this.#engine }));
  }

  /** @param leads upgrades and starts the engine, as the active node does */
  static async on(node: EngineNode, leads: boolean): Promise<OpenEngine> {
    const type = servingType(node.home);
    const open = new OpenEngine(node, type, await type.create(node.mount));
    if (leads) await open.#begin();
    return open;
  }

  /** Data that is there may be of any form: upgrades are for all of them. */
  async #begin(): Promise<void> {
    const { signal } = this.#node.lead;
    await this.type.upgrade?.(this.#engine, signal);
    await this.type.start?.(this.#engine, signal);
    this.#node.duties.follow(this.#live);
  }

  /** Runs one of the type's `migrations`. */
  async migrate(name: string): Promise<void> {
    const migration = this.type.migrations?.[name];
    if (!migration) throw new Error(`the type has no migration "${name}"`);
    await migration.run(this.#engine);
  }

  /**
   * Another node takes the lead on the same store, as after a crash or a failover. This one writes nothing any more;
   * what it is doing goes on outside.
   */
  async takenOver(): Promise<OpenEngine> {
    const next = await EngineNode.open(this.#node.home, true, false);
    this.#node.resign();
    return OpenEngine.on(next, true);
  }

  /**
   * Another node that follows: it reads, and whatever writes there is for the active one (StorageError `not-active`).
   */
  async standby(): Promise<OpenEngine> {
    return OpenEngine.on(await EngineNode.open(this.#node.home, false, false), false);
  }

  /** The mount on a cluster of its own that begins with what is stored here. */
  async copied(): Promise<OpenEngine> {
    return OpenEngine.on(await EngineNode.open(await copiedHome(this.#node.home), true, false), true);
  }

  read(path: string, data?: Data, asker?: Asker): Promise<Response | undefined> {
    return this.ask('read', path, data, asker);
  }

  update(path: string, data?: Data, asker?: Asker): Promise<Response | undefined> {
    return this.ask('update', path, data, asker);
  }

  patch(path: string, data?: Data, asker?: Asker): Promise<Response | undefined> {
    return this.ask('patch', path, data, asker);
  }

  delete(path: string, data?: Data, asker?: Asker): Promise<Response | undefined> {
    return this.ask('delete', path, data, asker);
  }

  /** The names; empty where the answer would be 404. */
  async list(path: string, data?: Data, asker?: Asker): Promise<readonly string[]> {
    const response = await this.ask('list', path, data, asker);
    return (response?.data?.keys as readonly string[] | undefined) ?? [];
  }

  /**
   * One request through path table, field types, transaction and handler.
   *
   * @throws RequestError as the handler, and `unsupported-path` or `unsupported-operation`
   */
  async ask(operation: Operation, path: string, data: Data = {}, asker: Asker = {}): Promise<Response | undefined> {
    const match = this.#table.match(path);
    if (!match) throw new RequestError('unsupported-path');
    const declared = match.path.operations[operation === 'create' ? 'update' : operation];
    if (!declared) throw new RequestError('unsupported-operation');
    const usual = this.#node.home.options.quickKeys ? quickKey(match.path) : {};
    const sent: Data = Object.assign(Object.create(null) as Record<string, unknown>, usual, data);
    const typed = coerceFields(
      match.path.fields,
      match.captures,
      sent,
      match.path.arbitraryFields ?? match.path.moreFields ?? false,
    );
    if (asker.rawBody && !match.path.rawBody) throw new Error(`${match.path.pattern} does not declare rawBody`);
    const asked = this.#request(operation, path, sent, asker);
    const request = { ...asked, headers: headersFor(asked, this.#live, match.path) };
    const caller: Caller = { ...CALLER, ...asker.caller };
    const own = () => {
      const warnings = [...typed.warnings];
      this.warnings = warnings;
      const warn = (text: string): void => void warnings.push(text);
      return { operation, relativePath: path, warn, ...(match.path.unauthenticated ? {} : { caller }) };
    };
    const answer = await served(this.#node, this.#live, request, own, async (context) => {
      if (operation === 'update' && match.path.exists) await match.path.exists(this.#engine, typed.values, context);
      return declared.handler(this.#engine, typed.values, context);
    });
    if (answer?.login) await requireListedGrant(this.type, this.#engine, this.mount.view, answer.login);
    return withAllowedHeaders(this.#live, answer, match.path);
  }

  /**
   * Whether what an `update` of the path would write is there, as policies ask: false is `create`. Undefined where the
   * path does not tell.
   */
  async exists(path: string, data: Data = {}): Promise<boolean | undefined> {
    const match = this.#table.match(path);
    const exists = match?.path.exists;
    if (!match || !exists) return undefined;
    const { values } = coerceFields(match.path.fields, match.captures, data, match.path.arbitraryFields ?? false);
    return this.#inContext(path, (context) => exists(this.#engine, values, context));
  }

  /**
   * Renews what an answer leased, as the lease manager does: the first time, and at once. `ttlSeconds` is what the
   * lease gets.
   *
   * @param incrementSeconds 0 where the client names no time
   * @throws Error for an answer that leases nothing
   */
  async renew(answer: Response | undefined, incrementSeconds: number): Promise<LeaseTerms> {
    const { secret, renew } = this.#leased(answer);
    const { internal } = secret;
    if (!renew) throw new Error('what was leased cannot be renewed');
    const nowMs = this.clock.nowMs();
    const { ttlSeconds: grantedTtlSeconds } = leaseEnd(this.#live, secret, { issuedMs: nowMs, nowMs });
    const moment = { issuedMs: nowMs, nowMs, incrementSeconds, grantedTtlSeconds };
    const leaseTerms: RequestContext['leaseTerms'] = (terms) =>
      leaseEnd(this.#live, { maxTtlSeconds: secret.maxTtlSeconds, ...terms }, moment);
    const terms = await this.#inContext('', (context) =>
      renew(this.#engine, internal, { ...context, ...moment, leaseTerms }),
    );
    return { ...terms, ttlSeconds: leaseTerms(terms).ttlSeconds };
  }

  /** Revokes what an answer leased, as the lease manager does. @throws Error for an answer that leases nothing */
  async revoke(
    answer: Response | undefined,
    cause: Pick<RequestContext, 'hasExpired' | 'terminateSessions' | 'leaseIssuedMs'> = {},
  ): Promise<void> {
    const { secret, revoke } = this.#leased(answer);
    return this.#inContext('', (context) => {
      const request = { ...context.request, data: answer?.data ?? {} };
      return revoke(this.#engine, secret.internal, { ...context, request, ...cause });
    });
  }

  /** What the method says to a renewal of the token of a login. @throws Error for an answer that is no login */
  async renewLogin(
    answer: Response | undefined,
    asker: Asker & Pick<LoginToRenew, 'isWaiting'> = {},
  ): Promise<LoginRenewal | undefined> {
    const { type } = this;
    const login = answer?.login;
    if (!login || !type.renewLogin) throw new Error('the answer is no login that the method renews');
    const { internal, metadata, policies, alias } = login;
    const auth = { metadata, policies, ...(internal ? { internal } : {}), ...(alias ? { alias } : {}) };
    return this.#inContext(
      '',
      async (context) => {
        if (!type.renewLogin) throw new Error('the method renews no logins');
        return type.renewLogin(this.#engine, { ...auth, isWaiting: asker.isWaiting ?? false }, context);
      },
      asker,
    );
  }

  /** What happens about once a minute on the active node: `periodic`. */
  round(): Promise<void> {
    return visitMount(this.#live, this.clock, this.#node.lead.signal);
  }

  /**
   * Waits for the tasks and intents that are due, and for those that they set off at once. `clock.advance` waits for
   * promises alone, not for the answers of a server. What failed is due later.
   */
  async idle(): Promise<void> {
    const { underWay } = this.#node.duties;
    const { clock } = this;
    for (await clock.advance(0); underWay.size > 0; await clock.advance(0)) await Promise.allSettled(underWay);
  }

  /** Advances the clock, and gives what becomes due half a second to finish: it may be waiting for the caller. */
  async runDueWithin(ms: number): Promise<void> {
    await this.clock.advance(ms);
    await Promise.race([Promise.allSettled(this.#node.duties.underWay), setTimeout(500)]);
  }

  /** Sends a request whose transaction commits `ms` after its handler has returned. */
  withSlowCommit<T>(ms: number, request: () => Promise<T>): Promise<T> {
    this.#node.beforeCommit = (): Promise<void> => {
      this.#node.beforeCommit = undefined;
      return this.runDueWithin(ms);
    };
    return request();
  }

  #leased(answer: Response | undefined): SecretType<unknown> & { readonly secret: SecretGrant } {
    const { secret } = answer ?? {};
    const type = this.type.secretTypes?.find((candidate) => candidate.type === secret?.type);
    if (!secret || !type) throw new Error('the answer leases nothing of a type that the engine declares');
    return { ...type, secret };
  }

  /** In a transaction of its own, as the system and nobody's request. */
  async #inContext<T>(path: string, body: (context: RequestContext) => T | Promise<T>, asker: Asker = {}): Promise<T> {
    let result: { readonly value: T } | undefined;
    const own = () => {
      const warnings: string[] = [];
      this.warnings = warnings;
      return { operation: 'update' as const, relativePath: path, warn: (text: string) => void warnings.push(text) };
    };
    await served(this.#node, this.#live, this.#request('update', path, {}, asker), own, async (context) => {
      result = { value: await body(context) };
      return undefined;
    });
    if (!result) throw new Error('the transaction has run');
    return result.value;
  }

  /** Calls a function of the type with this mount's instance: `engine.withType((type, own) => type.stop?.(own))`. */
  withType<T>(call: (type: AuthMethodType, engine: unknown) => T): T {
    return call(this.type, this.#engine);
  }

  /** Every key and value of the mount, in plaintext, as text: the same map until something is written. */
  async stored(): Promise<ReadonlyMap<string, string>> {
    const { writes } = this.#node;
    if (this.#stored?.writes === writes) return this.#stored.found;
    const found = new Map<string, string>();
    for (const key of await this.mount.view.keys({ from: '', to: '\u{10ffff}' })) {
      const value = await this.mount.view.get(key);
      if (value) found.set(key, new TextDecoder().decode(value));
    }
    this.#stored = { writes, found };
    return found;
  }

  /** What the mount has told those who listen (`MountContext.events`), the oldest first. */
  async events(): Promise<readonly MountEvent[]> {
    const told = await this.#node.transactor.run((tx) => tx.getParsed(TEST_EVENTS, parseFrozen));
    return (told as readonly MountEvent[] | undefined) ?? [];
  }

  /** Changes the mount's options, as `secrets tune` does: another type may serve, which is started. */
  async tune(options: Readonly<Record<string, string>>): Promise<void> {
    const { home } = this.#node;
    home.entry = { ...home.entry, options };
    const before = this.type;
    this.type = servingType(home);
    if (this.type === before) return;
    this.#engine = await this.type.create(this.mount);
    this.#table = new PathTable(this.type.paths);
    await this.#begin();
  }

  async close(): Promise<void> {
    this.#node.end.abort(new Error('the mount has been stopped'));
    this.#node.resign();
    await this.type.stop?.(this.#engine);
    this.#node.close();
  }

  get #live(): LiveMount {
    return this.#node.live(this.type, this.#engine);
  }

  #request(operation: Operation, path: string, data: Data, asker: Asker): Request {
    const { remoteAddress = '127.0.0.1', headers = {}, rawBody, clientCertificates } = asker;
    return {
      id: systemRandom.uuid(),
      operation,
      namespace: ROOT_NAMESPACE,
      path: `${this.mount.path()}${path}`,
      data,
      headers,
      connection: { remoteAddress, remotePort: 40_000, ...(clientCertificates && { clientCertificates }) },
      ...(rawBody ? { rawBody } : {}),
      deadlineMs: this.clock.monotonicMs() + 90_000,
      signal: this.#node.end.signal,
      noForwarding: false,
      allowStale: false,
    };
  }
}

/** A mount of a type in memory, behind a barrier of its own: what an engine's specs ask. */
export async function openEngine<E>(type: EngineType<E>, options: EngineOptions = {}): Promise<OpenEngine> {
  // As the registry: what `create` makes is what the handlers of the same type get.
  const home = engineHome(type as unknown as EngineType, options);
  return OpenEngine.on(await EngineNode.open(home, true, true), true);
}
