import { confirmedMs, trustedMs, whenReady, wipe } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random, Secret } from '@coffer/kernel';
import { ReadOnlyMountView, changedBelow } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import { timed } from '@coffer/metrics';
import type {
  BatchLeaseScope,
  BatchTokenFacts,
  BatchTokenLeases,
  CreatedToken,
  Creator,
  GrantName,
  Identity,
  LeaseConfirmation,
  LeaseManager,
  LiveMount,
  LoginOrigin,
  Meter,
  NewToken,
  Quotas,
  RootOrigin,
  Router,
  SecondFactor,
  ShownBy,
  TenantQuotas,
  TokenEntry,
  TokenLineage,
  TokenRenewals,
  TokenRenewer,
  TokenRoleGrant,
  TokenSource,
  TokenStore,
  TokenWithdrawals,
} from '@coffer/core-api';
import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { LoginAuth, NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { isBelowWatermark } from './expiry-watermarks.ts';
import { accessorRecords, countTokens } from './accessors.ts';
import { BatchKeys } from './batch-keys.ts';
import type { BatchKeyDeps } from './batch-keys.ts';
import { BatchRevocations } from './batch-revocations.ts';
import { BATCH_PREFIX, BatchTokens } from './batch-tokens.ts';
import { countCreation } from './count-creation.ts';
import { roleGrants } from './engine/role-grants.ts';
import { findCreators } from './creators.ts';
import { periodicTtlOf } from './engine/renewal-terms.ts';
import { Lineage } from './lineage.ts';
import { logIn } from './login.ts';
import {
  REVOKING_KEYS,
  accessorKey,
  childKey,
  elsewhereOf,
  encode,
  parseAccessor,
  parseToken,
  revokingKey,
  tokenKey,
} from './records.ts';
import { Revocations } from './revocations.ts';
import type { CleanUp } from './revocations.ts';
import { RevokedTokens } from './revoked-tokens.ts';
import { findRootTokens, rootToken } from './root-token.ts';
import { Salts, TOKEN_LENGTH_MAX } from './salts.ts';
import { TemporaryAccess } from './temporary-access.ts';
import { tidyTokens } from './tidy.ts';
import type { TidyResult } from './tidy.ts';
import { TokenTasks } from './token-tasks.ts';
import { TokenWriter } from './token-writer.ts';
import type { TokenKeys } from './token-writer.ts';
import { UiSessions } from './ui-sessions.ts';
import { SourceIndex } from './withdrawals/source-index.ts';
import { SourceInference } from './withdrawals/source-inference.ts';
import { ancestorEntityIdsOf, isPlainToken, ownSourceIds, searchOfGrant } from './withdrawals/token-sources.ts';
import type { IssuedToken } from './withdrawals/token-sources.ts';
import { WithdrawalCleanup } from './withdrawals/withdrawal-cleanup.ts';
import type { CleanupServices } from './withdrawals/withdrawal-cleanup.ts';
import { WithdrawalRecords, sourceKey } from './withdrawals/withdrawal-records.ts';

export interface TokenServiceDeps extends BatchKeyDeps {
  /** The barrier: the newest applied state, with parsed values cached until they change. */
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  /** Keys of the cluster (`Barrier.derive`). */
  readonly derive: (purpose: string, length: number, version?: number) => Secret<Uint8Array>;
  readonly derivationVersion: () => number;
  readonly leases: () => Pick<
    LeaseManager,
    'registerToken' | 'renewToken' | 'prepareTokenEnd' | 'dropToken' | 'revokeByToken'
  > &
    BatchTokenLeases &
    Pick<LeaseConfirmation, 'confirmRevocation'> &
    ReturnType<CleanupServices['leases']>;
  readonly namespaces: CleanupServices['namespaces'];
  readonly tenantQuotas: () => Pick<TenantQuotas, 'admitLogin'>;
  readonly quotas: () => Pick<Quotas, 'refuseFull'>;
  readonly identity: () => Pick<
    Identity,
    'agentToken' | 'entity' | 'entityForLogin' | 'followLogin' | 'isBarred' | 'linkedIds' | 'policiesOf'
  >;
  readonly secondFactor: () => SecondFactor;
  readonly router: () => Router;
  /** See `RevocationDeps.awaken`. */
  readonly awaken: (namespace: NamespaceRef) => MaybePromise<void>;
  /** See `RevocationDeps.ownedMounts`. */
  readonly ownedMounts: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Others than nodes may write to the storage: then tokens that were revoked are remembered (`RevokedTokens`). */
  readonly othersWrite?: boolean;
  /**
   * What else belongs to a token and goes with it (wrapped answers); called in the last transaction of its revocation.
   */
  readonly cleanUps?: readonly CleanUp[];
  readonly meter?: Meter;
}

/** `{"` in base64: a token of our own may not begin so, whoever chose it. */
const JWT_PREFIX = 'eyJ';
const DERIVED_KEY_BYTES = 32;

/** A token that has spent its last use is revoked too. */
const isBeingRevoked = ({ revoking, numUses }: TokenEntry): boolean => revoking === true || numUses < 0;

const hasExpired = (expiresMs: number, atMs: number): boolean => expiresMs > 0 && atMs >= expiresMs;

function stopped(): never {
  throw new StorageError('epoch-lost', 'the request was not applied: a snapshot was restored or the node was sealed');
}

/**
 * Service tokens in the store, batch tokens in themselves. Entries are read through the barrier's cache of parsed
 * values, which the feed of applied keys invalidates on every node: a revocation that is applied here is effective
 * here.
 */
export class TokenService implements TokenStore, TokenLineage, TokenRenewer, TokenWithdrawals {
  readonly batchKeys: BatchKeys;
  readonly batchRevocations: BatchRevocations;
  readonly lineage: Lineage;
  readonly temporaryAccess: TemporaryAccess;
  readonly uiSessions: UiSessions;
  readonly withdrawals: WithdrawalRecords;
  readonly revocable: TokenWithdrawals['revocable'] = {
    lookup: (token, request) => this.lookupToRevoke(token, request),
    bySaltedId: (saltedId) => this.#revocable(saltedId),
    byAccessor: (accessor) => this.#revocableByAccessor(accessor),
    all: (namespace) => this.#allRevocable(namespace),
  };
  readonly #sourceIndex: SourceIndex;
  readonly #inference: SourceInference;
  readonly #cleanup: WithdrawalCleanup;
  readonly #tasks: TokenTasks;
  readonly #deps: TokenServiceDeps;
  /** Undefined once stopped. */
  #keyed: TokenKeys | undefined;
  readonly #writer: TokenWriter;
  readonly #revocations: Revocations;
  readonly #revoked: RevokedTokens | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(deps: TokenServiceDeps) {
    this.#deps = deps;
    const derive = (purpose: string, version?: number): Uint8Array =>
      deps.derive(purpose, DERIVED_KEY_BYTES, version).reveal();
    const keys = [derive('token/salt'), derive('token/accessor-salt')] as const;
    const batch = new BatchTokens(derive, deps.derivationVersion, deps.random);
    this.#keyed = { salts: new Salts(keys[0], keys[1]), batch };
    // OpenSSL has copied them.
    for (const key of keys) wipe(key);
    this.#revoked = deps.othersWrite ? new RevokedTokens(deps.log) : undefined;
    this.#tasks = new TokenTasks(deps, {
      'prune-lineage': (tx, saltedId) => this.lineage.prune(tx, saltedId),
      'expire-session': (tx, saltedId) => this.uiSessions.expire(tx, saltedId),
      'prune-denial': (tx, key) => this.batchRevocations.prune(tx, key),
      'revoke-leases': (_, scope) =>
        deps.leases().revokeOfBatchTokens(JSON.parse(scope) as BatchLeaseScope, (token) => this.isBatchRevoked(token)),
    });
    this.batchKeys = new BatchKeys(deps);
    this.batchRevocations = new BatchRevocations(deps.clock, this.batchKeys, this.#tasks);
    this.#writer = new TokenWriter(deps, this.batchKeys, () => this.#keyed ?? stopped());
    this.lineage = new Lineage(deps, this.#tasks);
    this.uiSessions = new UiSessions(deps, this.#tasks, this);
    this.#sourceIndex = new SourceIndex(deps);
    this.#revocations = new Revocations({
      ...deps,
      lineage: this.lineage,
      sourceIndex: this.#sourceIndex,
      accessorKeyOf: (accessor) => this.accessorKeyOf(accessor),
    });
    this.withdrawals = new WithdrawalRecords(deps);
    this.#inference = new SourceInference(deps);
    this.#cleanup = new WithdrawalCleanup({
      ...deps,
      records: this.withdrawals,
      lineage: this.lineage,
      sourceIndex: this.#sourceIndex,
      storedToken: (saltedId) => this.#unrevoked(saltedId),
      revokeTree: (saltedId) => this.revokeTree(saltedId),
    });
    this.temporaryAccess = new TemporaryAccess({
      ...deps,
      storedToken: (saltedId) => this.#unrevoked(saltedId),
      isWithdrawn: (token) => this.#isWithdrawn(deps.backend, token),
      revokeTree: (saltedId) => this.revokeTree(saltedId),
    });
  }

  get #salts(): Salts {
    return (this.#keyed ?? stopped()).salts;
  }

  get #batch(): BatchTokens {
    return (this.#keyed ?? stopped()).batch;
  }

  start(): void {
    this.#unsubscribe = this.#deps.backend.subscribe((batch) => {
      this.#tasks.queue.applied(batch);
      this.#cleanup.queue.applied(batch);
      this.#sourceIndex.backfill.applied(batch);
      this.temporaryAccess.applied(batch);
      for (const key of changedBelow(batch.keys, REVOKING_KEYS)) {
        const saltedId = key.slice(REVOKING_KEYS.length);
        this.#revocations.recorded(saltedId);
        if (this.#revoked) void this.#rememberRevoked(this.#revoked, saltedId);
      }
    });
  }

  /** The feed names it, which anybody may have written: it counts if the token is good for nothing. */
  async #rememberRevoked(revoked: RevokedTokens, saltedId: string): Promise<void> {
    try {
      if (!(await this.bySaltedId(saltedId))) revoked.remember(saltedId);
    } catch (error) {
      this.#deps.log.debug('failed to check whether a token is revoked', { error });
    }
  }

  /** On becoming active: takes up, in the background, the revocations that a node left unfinished. */
  activate(): void {
    const { transactor, log } = this.#deps;
    this.#revocations.activate();
    this.#tasks.queue.start();
    this.#cleanup.queue.start();
    this.#sourceIndex.backfill.activate();
    this.temporaryAccess.activate();
    // Now, so that secondaries have a promoted cluster's key before any token depends on it.
    transactor
      .run((tx) => this.batchKeys.current(tx))
      .catch((error: unknown) => log.debug('failed to check the batch token key; the next token retries', { error }));
  }

  deactivate(): void {
    this.#revocations.deactivate();
    this.#tasks.queue.stop();
    this.#cleanup.queue.stop();
    this.#sourceIndex.backfill.deactivate();
    this.temporaryAccess.deactivate();
  }

  /**
   * Also drops the keys and the cached tokens, even if something still refers to this service. OpenSSL wipes the keys
   * in the garbage collection that follows sealing.
   */
  stop(): void {
    this.deactivate();
    this.#keyed = undefined;
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }

  /** Returns a cached token without a promise: the gateway attributes abandoned requests to it synchronously. */
  lookup(token: Secret<string>, request?: ShownBy): MaybePromise<TokenEntry | undefined> {
    const found = timed(this.#deps, 'token.lookup', () => whenReady(this.#lookUp(token, request), this.#ifGranted));
    return whenReady(found, (entry): MaybePromise<TokenEntry | undefined> => {
      if (!entry || !request) return entry;
      return whenReady(this.uiSessions.hasEnded(entry.saltedId), (hasEnded) => (hasEnded ? undefined : entry));
    });
  }

  #lookUp(token: Secret<string>, request: ShownBy | undefined): MaybePromise<TokenEntry | undefined> {
    const text = token.reveal();
    if (text === '' || text.length > TOKEN_LENGTH_MAX) return undefined;
    const saltedId = this.#salts.ofToken(text);
    if (text.startsWith(BATCH_PREFIX)) return this.#openBatch(text, saltedId);
    if (text.startsWith(JWT_PREFIX) && request) return this.#openJwt(text, saltedId, request);
    return whenReady(this.#stored(saltedId), (entry) => {
      if (!entry || this.#revoked?.refuses(text, saltedId, entry.accessor)) return undefined;
      this.#salts.remember(text, saltedId);
      return entry;
    });
  }

  bySaltedId(saltedId: string): MaybePromise<TokenEntry | undefined> {
    return whenReady(this.#stored(saltedId), this.#ifGranted);
  }

  /** Finds a service token that has neither expired nor been revoked. It may be withdrawn. */
  #stored(saltedId: string): MaybePromise<TokenEntry | undefined> {
    return whenReady(this.#deps.backend.getParsed(tokenKey(saltedId), parseToken), (entry) =>
      entry && this.#isAlive(entry) ? this.#inference.complete(entry) : undefined,
    );
  }

  /** Finds a service token that has not been revoked. It may be withdrawn, or have expired. */
  async #unrevoked(saltedId: string): Promise<TokenEntry | undefined> {
    const entry = await this.#deps.backend.getParsed(tokenKey(saltedId), parseToken);
    return entry && !isBeingRevoked(entry) ? this.#inference.complete(entry) : undefined;
  }

  /** As `#stored`, but by the trusted time: see `TokenWithdrawals.revocable`. */
  async #revocable(saltedId: string): Promise<TokenEntry | undefined> {
    const entry = await this.#unrevoked(saltedId);
    return entry && !hasExpired(entry.expiresMs, trustedMs(this.#deps.clock)) ? entry : undefined;
  }

  /** The state of a token's own entity is not asked here: the authorizer denies its requests. */
  #isWithdrawn(reader: Pick<Transaction, 'getParsed'>, entry: TokenEntry): MaybePromise<boolean> {
    const { ancestorEntityIds, temporaryGroupId } = entry;
    const hasLostSource = this.withdrawals.isWithdrawn(reader, entry);
    if (!ancestorEntityIds && !temporaryGroupId) return hasLostSource;
    return whenReady(hasLostSource, (hasLost) => hasLost || this.#isWithdrawnByIdentity(entry));
  }

  async #isWithdrawnByIdentity({ ancestorEntityIds = [], temporaryGroupId, entityId }: TokenEntry): Promise<boolean> {
    for (const id of ancestorEntityIds) if (await this.#deps.identity().isBarred(id)) return true;
    return temporaryGroupId !== undefined && !(await this.temporaryAccess.isMember(entityId, temporaryGroupId));
  }

  readonly #ifGranted = (entry: TokenEntry | undefined): MaybePromise<TokenEntry | undefined> => {
    if (!entry) return undefined;
    const isWithdrawn = this.#isWithdrawn(this.#deps.backend, entry);
    return whenReady(isWithdrawn, (withdrawn) => (withdrawn ? undefined : entry));
  };

  /** Also finds a withdrawn token, and one that would be valid again if a clock jump were corrected. */
  async lookupToRevoke(token: Secret<string>, request?: ShownBy): Promise<TokenEntry | undefined> {
    const { backend, clock } = this.#deps;
    const entry = await this.#lookUp(token, request);
    const text = token.reveal();
    if (entry || text.length > TOKEN_LENGTH_MAX) return entry;
    const saltedId = this.#salts.ofToken(text);
    if (!text.startsWith(BATCH_PREFIX)) return this.#expiredByJump(saltedId);
    const record = this.#batch.open(text, await this.batchKeys.read(backend), this.batchKeys.isTemporary);
    if (!record || record.expiresMs <= confirmedMs(clock)) return undefined;
    const mayReturn =
      record.expiresMs <= clock.nowMs() || (record.parent && (await this.#expiredByJump(record.parent)));
    return mayReturn ? { ...record, saltedId } : undefined;
  }

  /** A service token that has expired by the wall clock, but not by the trusted time. */
  async #expiredByJump(saltedId: string): Promise<TokenEntry | undefined> {
    const entry = await this.#revocable(saltedId);
    return entry && this.#ended(entry) ? entry : undefined;
  }

  async byAccessor(accessor: string): Promise<TokenEntry | undefined> {
    const saltedId = await this.saltedIdBy(accessor);
    return saltedId ? this.bySaltedId(saltedId) : undefined;
  }

  async #revocableByAccessor(accessor: string): Promise<TokenEntry | undefined> {
    const saltedId = await this.saltedIdBy(accessor);
    return saltedId ? this.#revocable(saltedId) : undefined;
  }

  saltedIdsOfGrant(mount: LiveMount, grant: GrantName): AsyncIterable<string> {
    return this.#sourceIndex.find(mount.entry.namespace, [searchOfGrant(mount, grant)]);
  }

  /** The salted id of an accessor's token, also of one that has ended and is still stored. */
  async saltedIdBy(accessor: string): Promise<string | undefined> {
    if (accessor === '') return undefined;
    const found = await this.#deps.backend.getParsed(this.accessorKeyOf(accessor), parseAccessor);
    return found?.saltedId;
  }

  /** The storage key of the accessor's record, which is written only when its token is created. */
  accessorKeyOf(accessor: string): string {
    return accessorKey(this.#salts.ofAccessor(accessor));
  }

  /** The salted id of a token's text. */
  saltedIdOf(token: Secret<string>): string {
    return this.#salts.ofToken(token.reveal());
  }

  /** A service token as a transaction sees it, a spent one included; what the transaction decides on it stays true. */
  async inTransaction(tx: Transaction, saltedId: string): Promise<TokenEntry | undefined> {
    const stored = await tx.getParsed(tokenKey(saltedId), parseToken);
    if (!stored || stored.revoking || this.#ended(stored)) return undefined;
    const entry = await this.#inference.complete(stored);
    return (await this.#isWithdrawn(tx, entry)) ? undefined : entry;
  }

  async stillGood(tx: Transaction, token: TokenEntry): Promise<boolean> {
    const { type, saltedId, parent } = token;
    if (type === 'batch' && (this.#ended(token) || (await this.#isWithdrawn(tx, token)))) return false;
    if (token.keyVersion !== undefined && (await this.batchRevocations.isRevoked(tx, token))) return false;
    if (token.actorId !== undefined) return !(await this.#isJwtRevoked(token, tx));
    // A batch token ends with its parent.
    const stored = type === 'batch' ? parent : saltedId;
    if (stored !== '' && !(await this.inTransaction(tx, stored))) return false;
    // A lock rewrites a service token, so its writes need not conflict with each extension of the session.
    return !(await this.uiSessions.hasEnded(saltedId, type === 'batch' ? tx : undefined));
  }

  creatorsOf(entry: TokenEntry): Promise<readonly Creator[]> {
    return findCreators(this, entry);
  }

  keysOf(token: TokenEntry): readonly string[] {
    const own = token.type === 'batch' ? this.batchRevocations.keysOf(token) : [tokenKey(token.saltedId)];
    const ofSources = (token.sources ?? []).map(({ id }) => sourceKey(id));
    return [...own, ...ofSources];
  }

  isBatchRevoked(token: BatchTokenFacts): MaybePromise<boolean> {
    if (token.actorId !== undefined) return this.#isJwtRevoked(token);
    return this.batchRevocations.isRevoked(this.#deps.backend, token);
  }

  /** Calls `revokeLeases`, and waits for the leases of the revoked batch tokens: see `LeaseConfirmation`. */
  confirmBatchRevocation<T>(
    namespace: NamespaceRef,
    scopes: readonly BatchLeaseScope[],
    revokeLeases: () => Promise<T>,
    waits: boolean,
  ): Promise<T> {
    const batch = { scopes, isRevoked: (token: BatchTokenFacts): MaybePromise<boolean> => this.isBatchRevoked(token) };
    const subject = JSON.stringify(scopes);
    return this.#deps.leases().confirmRevocation({ namespace, subject, saltedIds: [], batch }, revokeLeases, waits);
  }

  async isEntityRevoked(entityId: string, issuedMs: number, tx?: Transaction): Promise<boolean> {
    for (const id of await this.#deps.identity().linkedIds(entityId))
      if (await this.batchRevocations.coversEntity(tx ?? this.#deps.backend, id, issuedMs)) return true;
    return false;
  }

  async #isJwtRevoked({ entityId, actorId, createdMs }: BatchTokenFacts, tx?: Transaction): Promise<boolean> {
    // Without an issue time, a revocation would also cover all future tokens, and could not be undone.
    if (!createdMs) return false;
    for (const id of new Set([entityId, actorId]))
      if (id && (await this.isEntityRevoked(id, createdMs, tx))) return true;
    return false;
  }

  async #openJwt(text: string, saltedId: string, request: ShownBy): Promise<TokenEntry | undefined> {
    const entry = await this.#deps.identity().agentToken(text, saltedId, request);
    return entry && !(await this.#isJwtRevoked(entry)) ? entry : undefined;
  }

  async *descendants(saltedId: string): ReturnType<TokenLineage['descendants']> {
    for await (const token of this.lineage.descendants(saltedId)) {
      const isValid =
        token.type === 'batch'
          ? !this.#ended(token) && !(await this.isBatchRevoked(token))
          : (await this.#revocable(token.saltedId)) !== undefined;
      yield { ...token, isValid };
    }
  }

  formerCreators(): ReturnType<TokenLineage['formerCreators']> {
    return this.lineage.formerCreators();
  }

  /** Whether there is anything under the id of a token, dead or alive. */
  async isTaken(tx: Transaction, token: string): Promise<boolean> {
    return (await tx.get(tokenKey(this.#salts.ofToken(token)))) !== undefined;
  }

  async create(tx: Transaction, token: NewToken, loginRole?: string): Promise<CreatedToken> {
    const { clock, meter, router } = this.#deps;
    const begunMs = clock.monotonicMs();
    if (token.parent) await this.#revocations.refuseBelowRevoked(token.parent);
    const sources = await this.#sourcesOf(tx, token, token.parent);
    const ofAncestors = token.parent && ancestorEntityIdsOf(token, [token.parent]);
    const sourced = sources.length > 0 ? { ...token, sources, ...ofAncestors } : token;
    const created = await this.#writer.create(tx, sourced, loginRole);
    if (created.entry.creator) this.lineage.add(tx, created.entry, created.entry.creator);
    if (token.type === 'batch') await this.uiSessions.retainParent(tx, created.entry);
    else await this.#sourceIndex.add(tx, created.entry);
    meter?.took('token.create', clock.monotonicMs() - begunMs);
    countCreation(meter, router, created.entry);
    return created;
  }

  /** Returns the sources of a new token: those of its parent, and its own. */
  async #sourcesOf(
    tx: Transaction,
    token: IssuedToken & Pick<NewToken, 'namespace' | 'path' | 'wrapping'>,
    parent: TokenEntry | undefined,
  ): Promise<readonly TokenSource[]> {
    const inherited = parent?.sources ?? [];
    if (token.wrapping || isPlainToken(token)) return inherited;
    const mount = this.#deps.router().mount(token.namespace, token.path);
    return this.#withSources(tx, inherited, mount ? ownSourceIds(mount, token) : []);
  }

  /** Disabling an auth method revokes its service tokens. What outlives them needs that method as a source. */
  async sourcesForDerived(tx: Transaction, token: TokenEntry): Promise<readonly TokenSource[]> {
    return this.#withSources(tx, token.sources ?? [], await this.#inference.authMethodIds(token));
  }

  async #withSources(
    tx: Transaction,
    inherited: readonly TokenSource[],
    ids: readonly string[],
  ): Promise<readonly TokenSource[]> {
    const addedIds = ids.filter((id) => !inherited.some((source) => source.id === id));
    return [...inherited, ...(await this.withdrawals.current(tx, addedIds))];
  }

  /** Writes a token that another server made, with all that is known of it. `parent` is a token, too. */
  async adopt(tx: Transaction, token: string, { parent, ...rest }: Omit<TokenEntry, 'saltedId'>): Promise<void> {
    const saltedIdOf = (text: string): string => (text === '' ? '' : this.#salts.ofToken(text));
    const entry = { ...rest, parent: saltedIdOf(parent), saltedId: saltedIdOf(token) };
    const sources = await this.#sourcesOf(tx, entry, await this.#stored(entry.parent));
    // The parent may be imported later, so sources are left to inference unless one was deleted here before.
    const hasGeneration = sources.some(({ generation }) => generation !== undefined);
    const adopted = Object.freeze(hasGeneration ? { ...entry, sources } : entry);
    await this.#writer.write(tx, adopted, undefined);
    await this.#sourceIndex.add(tx, adopted);
  }

  /** Removes a token's indexes and lease, so that `adopt` can write it again. Its children and cubbyhole stay. */
  async release(tx: Transaction, token: string): Promise<void> {
    const saltedId = this.#salts.ofToken(token);
    // A revocation under way would remove the new entry, too.
    if (await this.#deps.backend.get(revokingKey(saltedId))) await this.revokeTree(saltedId);
    const entry = await tx.getParsed(tokenKey(saltedId), parseToken);
    if (!entry) return;
    if (isBeingRevoked(entry)) throw badRequest('the token is being revoked: try again');
    this.#sourceIndex.remove(tx, entry);
    tx.delete(this.accessorKeyOf(entry.accessor));
    if (entry.parent !== '') tx.delete(childKey(entry.parent, saltedId));
    if (entry.expiresMs > 0) await this.#deps.leases().dropToken(tx, entry.namespace, entry.path, saltedId);
  }

  readonly lastRenewalOf: TokenRenewals['lastRenewalOf'] = (reader, saltedId) =>
    reader.getParsed(tokenKey(saltedId), parseToken);

  /** Writes a renewal: entry and lease end together. */
  extend(tx: Transaction, entry: TokenEntry, ttlSeconds: number): Promise<TokenEntry> {
    return this.#writer.extend(tx, entry, ttlSeconds);
  }

  async renewPeriodic(tx: Transaction, saltedId: string): Promise<TokenEntry> {
    const { awaken, router } = this.#deps;
    const entry = await this.inTransaction(tx, saltedId);
    if (!entry) throw badRequest('the token has expired or was revoked');
    await awaken(entry.namespace);
    const mount = router().mount(entry.namespace, entry.path);
    return this.extend(tx, entry, await periodicTtlOf(entry, mount, this.withdrawals, tx));
  }

  login(
    tx: Transaction,
    login: LoginAuth,
    mount: Parameters<TokenStore['login']>[2],
    from: LoginOrigin,
  ): ReturnType<TokenStore['login']> {
    return logIn(this, this.#deps, tx, login, mount, from);
  }

  async spendUse(tx: Transaction, token: TokenEntry): ReturnType<TokenStore['spendUseFirst']> {
    const entry = await this.inTransaction(tx, token.saltedId);
    if (!entry || entry.numUses < 0) return { allowed: false, last: false };
    if (entry.numUses === 0) return { allowed: true, last: false };
    const last = entry.numUses === 1;
    // -1 marks a token that is spent: good for the request that spent it, and for nothing else.
    tx.put(tokenKey(entry.saltedId), encode({ ...entry, numUses: last ? -1 : entry.numUses - 1 }));
    if (last) tx.put(revokingKey(entry.saltedId), encode({ children: 'revoked' }));
    return { allowed: true, last };
  }

  spendUseFirst(token: TokenEntry): ReturnType<TokenStore['spendUseFirst']> {
    return this.#deps.transactor.run(async (tx) => {
      const result = await this.spendUse(tx, token);
      // Before the record is there, which sets off the revocation.
      if (result.last) this.#revocations.hold(token.saltedId);
      return result;
    });
  }

  /** Ends a token in a transaction that takes what it was good for; its tree follows in the background. */
  consume(tx: Transaction, entry: TokenEntry): void {
    tx.put(tokenKey(entry.saltedId), encode({ ...entry, revoking: true }));
    tx.put(revokingKey(entry.saltedId), encode({ children: 'revoked' }));
  }

  keptIn(tx: Transaction, { saltedId }: TokenEntry, { id }: NamespaceRef): void {
    tx.put(elsewhereOf(saltedId) + id, EMPTY);
  }

  revokeTree(saltedId: string): Promise<void> {
    return timed(this.#deps, 'token.revoke', () => this.#revocations.revoke(saltedId, 'revoked'));
  }

  treeOf(saltedId: string): AsyncIterable<string> {
    return this.lineage.treeOf(saltedId);
  }

  revokeOrphan(saltedId: string): Promise<void> {
    return this.#revocations.revoke(saltedId, 'orphaned');
  }

  createRoot(tx: Transaction, id?: string, origin: RootOrigin = 'root'): MaybePromise<CreatedToken> {
    return this.create(tx, rootToken(id, origin));
  }

  /** The accessors of a namespace's tokens; read in pages. */
  async accessors(namespace: NamespaceRef): Promise<readonly string[]> {
    const found: string[] = [];
    for await (const { accessor, saltedId } of accessorRecords(this.#deps.backend, namespace)) {
      const entry = await this.#stored(saltedId);
      // A withdrawn token may stay stored for its leases, and cannot be looked up.
      if (!entry || (await this.#ifGranted(entry))) found.push(accessor);
    }
    return found.sort();
  }

  count(namespace: NamespaceRef): Promise<number> {
    return countTokens(this.#deps.backend, namespace);
  }

  async *all(namespace: NamespaceRef): AsyncGenerator<TokenEntry> {
    for await (const entry of this.#allRevocable(namespace))
      if (!this.#ended(entry) && (await this.#ifGranted(entry))) yield entry;
  }

  async *#allRevocable(namespace: NamespaceRef): AsyncGenerator<TokenEntry> {
    for await (const { saltedId } of accessorRecords(this.#deps.backend, namespace)) {
      const entry = await this.#revocable(saltedId);
      if (entry) yield entry;
    }
  }

  async *roleGrants(namespace: NamespaceRef): AsyncIterable<TokenRoleGrant> {
    const mount = this.#deps.router().mount(namespace, 'auth/token/');
    if (mount) yield* roleGrants(new ReadOnlyMountView(this.#deps.backend, mount.storagePrefix));
  }

  /** The valid root tokens. There is no index of them. @throws if there are too many tokens to read in time */
  async rootTokens(): Promise<readonly TokenEntry[]> {
    const found = await Promise.all((await findRootTokens(this.#deps)).map(async (id) => this.bySaltedId(id)));
    return found.filter((entry) => entry !== undefined);
  }

  /** Removes a namespace's index entries that lead nowhere. */
  async tidy(namespace: NamespaceRef): Promise<TidyResult> {
    if (namespace.id === ROOT_NAMESPACE.id) await this.lineage.tidy();
    return tidyTokens(this.#deps, namespace);
  }

  #openBatch(text: string, saltedId: string): MaybePromise<TokenEntry | undefined> {
    return whenReady(this.batchKeys.read(this.#deps.backend), (keys) => {
      const record = this.#batch.open(text, keys, this.batchKeys.isTemporary);
      if (!record || this.#ended(record)) return undefined;
      this.#salts.remember(text, saltedId);
      return whenReady(this.#inference.complete(record), (completed) =>
        this.#unlessBatchRevoked(Object.freeze({ ...completed, saltedId })),
      );
    });
  }

  #unlessBatchRevoked(entry: TokenEntry): MaybePromise<TokenEntry | undefined> {
    // In this order: pruning replaces the revocation by the watermark.
    const revoked = whenReady(this.isBatchRevoked(entry), (is) => is || isBelowWatermark(this.#deps.backend, entry));
    return whenReady(revoked, (isRevoked): MaybePromise<TokenEntry | undefined> => {
      if (isRevoked) return undefined;
      return entry.parent === '' ? entry : whenReady(this.bySaltedId(entry.parent), (parent) => parent && entry);
    });
  }

  #isAlive(entry: TokenEntry): boolean {
    return !isBeingRevoked(entry) && !this.#ended(entry);
  }

  #ended({
    expiresMs,
    isDrill,
    issuer,
  }: Pick<TokenEntry, 'expiresMs' | 'isDrill'> & Pick<BatchTokenFacts, 'issuer'>): boolean {
    if (isDrill && !(this.batchKeys.isTemporary && issuer === this.batchKeys.issuer)) return true;
    return hasExpired(expiresMs, this.#deps.clock.nowMs());
  }
}
