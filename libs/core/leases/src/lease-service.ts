import { inParallel, loopShare, tidyWarnings, whenReady, withoutEndSlashes } from '@coffer/kernel';
import type { MaybePromise, Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError, badRequest, invalidField } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { policiesGrantingLease } from '@coffer/core-authorizer';
import { decideLease, refuseUnlisted } from '@coffer/core-engine-host';
import {
  awaitsTakeover,
  changesOtherSystems,
  creatingCluster,
  idIn,
  keyPages,
  namespaceIdOf,
  pauseMessage,
  pauseOf,
  rejectIfPaused,
} from '@coffer/core-records';
import { DueQueue } from '@coffer/core-scheduler';
import { timed, ttlBucket } from '@coffer/metrics';
import type {
  BatchTokenLeases,
  LeaseConfirmation,
  LeaseEntry,
  LeaseManager,
  LeasesByHolder,
  Located,
  PauseSubject,
  Principal,
  RevokedTokens,
  TokenEntry,
  TokenLease,
} from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { ConfirmedRevocations } from './confirmed-revocations.ts';
import type { ConfirmedRevocationDeps } from './confirmed-revocations.ts';
import { ExpiredLeases } from './expired-leases.ts';
import { HolderIndex, IMPORTED_HOLDER, holderIdsOf, indexedBy } from './holder-index.ts';
import type { HolderIndexDeps } from './holder-index.ts';
import { LeaseRevoker } from './lease-revoker.ts';
import type { LeaseRevokerDeps } from './lease-revoker.ts';
import type { LeaseRight } from './lease-rights.ts';
import { LeaseSurvey } from './lease-survey.ts';
import type { LeaseSurveyDeps } from './lease-survey.ts';
import { deleteLease, putLease, putToken } from './lease-writer.ts';
import { ListedLeases, OTHERS_REVOKED } from './listed-leases.ts';
import type { ListedLease } from './listed-leases.ts';
import {
  BATCH_OWNER_KEYS,
  DUE_INDEX,
  HOLDER_KEYS,
  asFolder,
  failingOf,
  folderOf,
  idKey,
  irrevocableOf,
  leaseNameIn,
  leaseNameOf,
  leasesOf,
  leasesOfToken,
  leasesOfTokensIn,
  parseLease,
  tokenLeaseId,
} from './records.ts';
import type { LeaseName, StoredLease } from './records.ts';
import { renewSecret } from './secret-calls.ts';
import { TokenLeases } from './token-leases.ts';
import type { TokenLeaseDeps } from './token-leases.ts';
import { findUnauthorized } from './unauthorized-leases.ts';
import type { LostRight } from './unauthorized-leases.ts';
import { dismissUnconfirmed, unconfirmedBelow, unconfirmedIn, unconfirmedOf } from './unconfirmed-revocations.ts';
import { RevocationIndex } from './revocation-index.ts';

export interface LeaseServiceDeps
  extends LeaseRevokerDeps, LeaseSurveyDeps, ConfirmedRevocationDeps, TokenLeaseDeps, Pick<HolderIndexDeps, 'tokenOf'> {
  /** `TokenStore.saltedIdOf`. */
  readonly saltedIdOf: (token: Secret<string>) => string;
  /** Whether the token that got the lease of a secret may still request it. */
  readonly rightOf: (lease: LeaseEntry) => Promise<LeaseRight>;
}

/** A lease that another server gave out. */
export type ForeignLease = Omit<StoredLease, 'dueMs' | 'mountAccessor' | 'path' | 'saltedTokenId'> &
  Required<Pick<StoredLease, 'secret'>> & {
    /** Undefined where it ends by itself only. */
    readonly token?: Secret<string>;
  };

type RevokeOptions = Parameters<LeaseManager['revokePrefix']>[2];

type Renewed = Awaited<ReturnType<LeaseManager['renew']>>;

const ID_CHARACTERS = 24;
/** Leases that one transaction makes due: some milliseconds of the loop, in which requests wait. */
const REVOKED_AT_ONCE = 32;
const RESTORED_DISCARDED =
  'restored leases were discarded: their credentials stay valid until the original cluster revokes them';

/** Returns undefined unless the token is a batch token that can be revoked, or the JWT of an agent. */
function storedBatchToken(token: TokenEntry): LeaseEntry['batchToken'] {
  if (token.keyVersion === undefined && token.actorId === undefined) return undefined;
  const { saltedId, namespace, entityId, createdMs, ttlSeconds, keyVersion, issuer, generation, actorId } = token;
  const facts = { saltedId, namespace, entityId, createdMs, ttlSeconds, keyVersion, issuer, generation, actorId };
  const { policies, noIdentityPolicies, loginAlias, creators, limits } = token;
  const optional = { ...(loginAlias && { loginAlias }), ...(creators && { creators }), ...(limits && { limits }) };
  return { ...facts, sources: token.sources, rules: { policies, noIdentityPolicies, ...optional } };
}

/** Leases of secrets and tokens, found by their due time. See `LeaseManager`. */
export class LeaseService implements LeaseManager {
  readonly indexes: Readonly<Record<'failing' | 'irrevocable' | 'unconfirmed', RevocationIndex>>;
  readonly holders: HolderIndex;
  readonly listed: ListedLeases;
  readonly #deps: LeaseServiceDeps;
  readonly #confirmed: ConfirmedRevocations;
  readonly #due: DueQueue;
  readonly #revoker: LeaseRevoker;
  readonly #survey: LeaseSurvey;
  readonly #tokenLeases: TokenLeases;
  /** Tokens that are about to be revoked. They can obtain more leases until then. */
  readonly #markedTokens = new Set<string>();
  #unsubscribe: (() => void) | undefined;

  constructor(deps: LeaseServiceDeps) {
    this.#deps = deps;
    this.#tokenLeases = new TokenLeases(deps);
    this.#revoker = new LeaseRevoker(deps, this.#tokenLeases);
    this.#confirmed = new ConfirmedRevocations(deps, (namespace, id) => this.revoke(namespace, id, { sync: true }));
    this.#survey = new LeaseSurvey(deps);
    this.holders = new HolderIndex(deps);
    this.listed = new ListedLeases(deps);
    this.indexes = {
      failing: new RevocationIndex(deps, failingOf),
      irrevocable: new RevocationIndex(deps, irrevocableOf),
      unconfirmed: new RevocationIndex(deps, unconfirmedIn),
    };
    this.#due = new DueQueue({
      reader: deps.backend,
      clock: deps.clock,
      log: deps.log,
      index: DUE_INDEX,
      settle: (name, dueMs) => this.#revoker.settle(leaseNameOf(name, ''), dueMs),
      reschedule: (name) => this.#tokenLeases.reschedule(leaseNameOf(name, '')),
      scheduledMsOf: async (name, dueMs) => {
        const { namespaceId, id } = leaseNameOf(name, '');
        const lease = await deps.backend.getParsed(idKey(namespaceId, id), parseLease);
        // Any other due time is that of a retry, which goes by the trusted time.
        return lease?.expiresMs === dueMs ? lease.lastRenewedMs || lease.issuedMs : undefined;
      },
      laneOf: (name) => {
        const { namespaceId, id } = leaseNameOf(name, '');
        const mount = deps.router().mount({ id: namespaceId, path: '' }, id);
        // Roles of a mount may lead to different services, of which one hangs.
        const path = mount?.type.secretTypes ? id.slice(0, id.lastIndexOf('/')) : '';
        return `${mount?.entry.accessor ?? ''} ${path}`;
      },
    });
  }

  start(): void {
    const listeners = [this.#due, this.holders.backfill, ...Object.values(this.indexes)];
    this.#unsubscribe = this.#deps.backend.subscribe((batch) => listeners.forEach((each) => each.applied(batch)));
  }

  /** On becoming active: begins, in the background, to deal with what is due. */
  activate(): void {
    this.resumeDue();
    this.startQueue();
    this.#revoker.activate();
  }

  /** Enough for tokens to expire. The queue skips the leases of secrets while those are paused. */
  startQueue(): void {
    this.#due.start();
  }

  deactivate(): void {
    this.#due.stop();
    this.#revoker.deactivate();
    this.holders.backfill.deactivate();
  }

  stop(): void {
    this.deactivate();
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
  }

  registerSecret: LeaseManager['registerSecret'] = async (tx, grant, from) => {
    const { clock, meter, quotas } = this.#deps;
    const begunMs = clock.monotonicMs();
    const holders = await indexedBy(tx, from.token ? holderIdsOf(from.token) : []);
    const registered = this.#register(tx, grant, from, holders);
    meter?.took('expire.register', clock.monotonicMs() - begunMs);
    const { namespace, path, mountAccessor } = from;
    await quotas().addLease(tx, { namespace, path, mountAccessor, id: registered.leaseId });
    return registered;
  };

  readonly #register = (
    tx: Transaction,
    grant: Parameters<LeaseManager['registerSecret']>[1],
    from: Parameters<LeaseManager['registerSecret']>[2],
    holders: Pick<StoredLease, 'holderIds'>,
  ): Awaited<ReturnType<LeaseManager['registerSecret']>> => {
    const issuedMs = from.issuedMs ?? this.#deps.clock.nowMs();
    const mount = this.#deps.router().byAccessor(from.mountAccessor);
    if (!mount) throw new RequestError('internal', 'the mount of the lease no longer exists');
    refuseUnlisted(mount.type, 'secret', grant.type);
    // The end of such a lease would change an account that the original cluster uses.
    if (from.hasCreatedNothing && changesOtherSystems(mount.type) && awaitsTakeover(this.#deps))
      rejectIfPaused(this.#deps, 'lease-request', 'lease existing accounts', { isRestored: true });
    const batchTokenExpiresMs = from.tokenType === 'batch' || from.isTemporaryAccess ? from.tokenExpiresMs : 0;
    const decided = decideLease(mount, grant, { issuedMs, nowMs: issuedMs, batchTokenExpiresMs });
    const { ttlSeconds = 0 } = decided;
    if (ttlSeconds <= 0) throw badRequest('the token expires before a lease can be issued');
    const id = `${withoutEndSlashes(from.path)}/${idIn(from.namespace.id, this.#deps.random.base62(ID_CHARACTERS))}`;
    const expiresMs = issuedMs + ttlSeconds * 1000;
    this.#deps.meter?.count('secret.lease.creation', {
      namespace: from.namespace.path || 'root',
      secret_engine: mount.entry.type,
      mount_point: mount.entry.path,
      creation_ttl: ttlBucket(ttlSeconds),
    });
    const batchToken = from.token && storedBatchToken(from.token);
    putLease(tx, {
      id,
      namespace: from.namespace,
      mountAccessor: from.mountAccessor,
      path: from.path,
      saltedTokenId: from.saltedTokenId,
      issuedMs,
      lastRenewedMs: 0,
      expiresMs,
      dueMs: expiresMs,
      renewable: grant.renewable,
      ttlSeconds,
      maxTtlSeconds: grant.maxTtlSeconds,
      ...(batchTokenExpiresMs > 0 ? { batchTokenExpiresMs } : {}),
      ...(batchToken && { batchToken }),
      ...(from.request && { request: from.request }),
      ...holders,
      createdOn: creatingCluster(this.#deps),
      secret: { type: grant.type, internal: grant.internal, data: from.data },
    });
    return { leaseId: id, ttlSeconds, renewable: grant.renewable, warnings: decided.warnings };
  };

  /**
   * Keeps a lease of another server under its id; one that is there stays, unless its mount is held.
   * What is past its end is revoked soon.
   *
   * @throws RequestError `bad-request` where no engine has given out such secrets
   */
  async takeOver(tx: Transaction, { token, ...lease }: ForeignLease): Promise<void> {
    const { namespace, id, secret } = lease;
    const mount = this.#deps.router().mount(namespace, id);
    if (!mount?.type.secretTypes?.some(({ type }) => type === secret.type))
      throw invalidField('lease_id', `expected the path of an engine with secrets of type "${secret.type}"`);
    const before = await tx.getParsed(idKey(namespace.id, id), parseLease);
    if (before && !pauseOf(this.#deps, 'lease-request', mount)) return;
    if (before) deleteLease(tx, before);
    const saltedTokenId = token ? this.#deps.saltedIdOf(token) : '';
    const path = id.slice(0, id.lastIndexOf('/'));
    const holders = await indexedBy(tx, token ? [IMPORTED_HOLDER] : []);
    const stored = { ...lease, ...holders, path, saltedTokenId, createdOn: creatingCluster(this.#deps) };
    putLease(tx, { ...stored, mountAccessor: mount.entry.accessor, dueMs: lease.expiresMs });
    if (!before) await this.#deps.quotas().addLease(tx, { namespace, path, mountAccessor: mount.entry.accessor, id });
  }

  /** Deletes the lease of a secret without calling its engine. @throws RequestError for the lease of a token */
  async forget(tx: Transaction, namespace: NamespaceRef, id: string): Promise<void> {
    const lease = await tx.getParsed(idKey(namespace.id, id), parseLease);
    if (!lease) return;
    if (!lease.secret) throw invalidField('lease_id', 'expected the lease of a secret, not of a token');
    deleteLease(tx, lease);
    await this.#deps.quotas().removeLease(tx, lease);
  }

  registerToken: LeaseManager['registerToken'] = async (tx, lease, counted) => {
    const { namespace, path, mountAccessor } = lease;
    const id = putToken(tx, lease);
    if (lease.isWrapping) return undefined;
    return this.#deps.quotas().addLease(tx, { ...counted, namespace, path, mountAccessor, id });
  };

  renewToken(tx: Transaction, lease: TokenLease, renewedMs: number, previousExpiresMs: number): Promise<void> {
    return this.#tokenLeases.renew(tx, lease, renewedMs, previousExpiresMs);
  }

  prepareTokenEnd(namespace: NamespaceRef, path: string, saltedTokenId: string): Promise<void> {
    return this.#revoker.rescheduleBeforeEnd({ namespaceId: namespace.id, id: tokenLeaseId(path, saltedTokenId) });
  }

  async dropToken(tx: Transaction, namespace: NamespaceRef, path: string, saltedTokenId: string): Promise<void> {
    // The lease may have been moved in the index (a failed attempt, a revocation under way): it says where it is.
    const key = idKey(namespace.id, tokenLeaseId(path, saltedTokenId));
    const lease = await tx.getParsed(key, parseLease);
    if (!lease) return undefined;
    deleteLease(tx, lease);
    return this.#deps.quotas().removeLease(tx, lease);
  }

  get(namespace: NamespaceRef, id: string): MaybePromise<LeaseEntry | undefined> {
    const stored = this.#deps.backend.getParsed(idKey(namespace.id, id), parseLease);
    return whenReady(stored, (lease) => lease && this.#tokenLeases.current(lease));
  }

  /** `get`, for a client. */
  lookUp(namespace: NamespaceRef, id: string): MaybePromise<LeaseEntry | undefined> {
    return timed(this.#deps, 'expire.fetch-lease-times', () => this.get(namespace, id));
  }

  list(namespace: NamespaceRef, prefix: string): MaybePromise<readonly string[]> {
    return this.#deps.backend.list(idKey(namespace.id, asFolder(prefix)));
  }

  renew(namespace: NamespaceRef, id: string, incrementSeconds: number, caller?: Principal): Promise<Renewed> {
    return timed(this.#deps, 'expire.renew', () => this.#renew(namespace, id, incrementSeconds, caller));
  }

  #renew(namespace: NamespaceRef, id: string, incrementSeconds: number, caller?: Principal): Promise<Renewed> {
    return this.#deps.transactor.run(async (tx) => {
      const lease = await tx.getParsed(idKey(namespace.id, id), parseLease);
      const nowMs = this.#deps.clock.nowMs();
      if (!lease) throw badRequest('lease not found');
      if (!lease.secret) throw badRequest('tokens cannot be renewed through this endpoint');
      if (lease.expiresMs > 0 && lease.expiresMs <= nowMs) throw badRequest('lease expired');
      if (lease.tokenEnded && !(await this.#deps.hasToken(lease.saltedTokenId))) throw badRequest('lease expired');
      if (!lease.renewable) throw badRequest('lease is not renewable');
      const isShortening = incrementSeconds > 0 && nowMs + incrementSeconds * 1000 <= lease.expiresMs;
      // A client without the right to revoke gives a lease up by shortening it.
      const request = isShortening ? lease.request : await this.#authorizeRenewal(lease, caller);
      const { issuedMs, ttlSeconds: grantedTtlSeconds, batchTokenExpiresMs = 0 } = lease;
      const moment = { issuedMs, nowMs, incrementSeconds, grantedTtlSeconds, batchTokenExpiresMs };
      const { terms, mount, warnings } = await renewSecret(this.#deps, tx, lease, moment);
      const decided = decideLease(mount, { maxTtlSeconds: lease.maxTtlSeconds, ...terms }, moment);
      if (decided.ttlSeconds === undefined) throw badRequest('past the max TTL, cannot renew');
      const { ttlSeconds } = decided;
      const expiresMs = nowMs + ttlSeconds * 1000;
      const secret = { ...lease.secret, internal: terms.internal ?? lease.secret.internal };
      const times = { lastRenewedMs: nowMs, ttlSeconds, expiresMs, dueMs: expiresMs };
      putLease(tx, { ...lease, ...(request && { request }), secret, ...times }, lease);
      return { leaseId: id, ttlSeconds, renewable: lease.renewable, warnings: [...warnings, ...decided.warnings] };
    });
  }

  /**
   * The token that got the lease decides, whoever renews it. Only if its right is unknown does the caller's count.
   *
   * @returns the lease's request, with the policies that grant it now
   * @throws RequestError `bad-request`: a 403 would tell an agent that its own token is invalid
   */
  async #authorizeRenewal(lease: StoredLease, caller: Principal | undefined): Promise<StoredLease['request']> {
    const { request, path } = lease;
    const right = await this.#deps.rightOf(lease);
    if (right.status === 'denied')
      throw badRequest(
        `lease is not renewable: the token that got it may no longer request "${path}". ` +
          'Restore its access, or request a new secret with a token that may',
      );
    if (right.status === 'granted') return request && { ...request, policies: right.policies };
    if (caller && policiesGrantingLease(caller, lease)) return request;
    throw badRequest(
      'lease is not renewable: the policies of the token that got it are unknown, ' +
        `and the calling token may not request "${path}". Renew it with a token that may`,
    );
  }

  /** Returns the namespace that serves a path, which may begin with the names of descendants, and the rest of it. */
  async locate(namespace: NamespaceRef, path: string): Promise<Located> {
    const located = await this.#deps.namespaces().resolve(namespace.path, path);
    await this.#deps.awaken(located.namespace);
    return located;
  }

  /**
   * Revokes the leases of a path whose tokens have lost a right, and waits for that. It reads only that path's leases.
   *
   * @throws RequestError as `LeaseConfirmation.confirmRevocation`
   */
  async revokeUnauthorized(
    { namespace, path }: Located,
    lost: LostRight,
  ): Promise<{ readonly revokedCount: number; readonly unknownIds: readonly string[] }> {
    const { names, unknownIds } = await findUnauthorized(this.#secretsAt(namespace, path), lost, this.#deps.rightOf);
    // The queue finishes these if the node is lost, or if the request is.
    for (let start = 0; start < names.length; start += REVOKED_AT_ONCE)
      await this.#revoker.beginNow(names.slice(start, start + REVOKED_AT_ONCE));
    const request = { namespace, subject: `unauthorized/${path}` };
    const revokedCount = await this.#confirmed.confirm(request, names, 'the credentials of these leases');
    this.listed.reject(await this.#listedUnauthorized(namespace, path, lost), OTHERS_REVOKED);
    return { revokedCount, unknownIds };
  }

  /** Returns the listed leases of a path, except those whose tokens are known to have their right. */
  async #listedUnauthorized(namespace: NamespaceRef, path: string, lost: LostRight): Promise<readonly ListedLease[]> {
    const spellings = this.#spellingsOf(namespace, path);
    const below = await this.listed.below(namespace, spellings);
    const listed = below.filter(({ name }) => spellings.has(withoutEndSlashes(folderOf(name))));
    const leases = listed.flatMap(({ lease }) => lease ?? []);
    const { names, unknownIds } = await findUnauthorized(leases, lost, this.#deps.rightOf);
    const ids = new Set([...names.map(({ id }) => id), ...unknownIds]);
    return listed.filter(({ name, lease }) => !lease || ids.has(name));
  }

  async *#secretsAt(namespace: NamespaceRef, path: string): AsyncGenerator<LeaseEntry> {
    for (const spelling of this.#spellingsOf(namespace, path))
      for await (const lease of this.below(namespace, `${spelling}/`))
        if (lease.secret && folderOf(lease.id) === `${spelling}/`) yield lease;
  }

  async revoke(
    namespace: NamespaceRef,
    id: string,
    options: Pick<RevokeOptions, 'sync'> & Partial<RevokeOptions>,
  ): Promise<void> {
    const name = { namespaceId: namespace.id, id };
    const held = await this.#revoker.heldBy(name);
    if (held && (options.force || options.dropHeld)) return this.#revoker.discard(name);
    // A revocation that a restore repeats is queued, and waits for the takeover.
    const isRepeated = held?.isRestored && !options.sync && (await this.#revoker.isRepeatingOnCopy());
    if (!isRepeated) rejectIfPaused(this.#deps, 'lease-request', 'revoke leases', held);
    if (!options.sync) return this.#revoker.makeDue([name]);
    await this.#revoker.beginNow([name]);
    await this.#revoker.revokeNow(name, options.force ?? false);
  }

  confirmRevocation: LeaseConfirmation['confirmRevocation'] = async (tokens, revoke, waits = true) => {
    const result = await (waits ? this.#confirmed.run(tokens, await this.#batchLeasesOf(tokens), revoke) : revoke());
    await this.listed.rejectOfTokens(tokens);
    return result;
  };

  async #batchLeasesOf({ batch }: RevokedTokens): Promise<readonly LeaseName[]> {
    if (!batch) return [];
    const names: LeaseName[] = [];
    for (const scope of batch.scopes)
      for await (const page of this.#ofBatchTokens(scope, batch.isRevoked)) names.push(...page);
    return names;
  }

  /** Leases bear the names of paths as the router folds them. */
  #spellingsOf(namespace: NamespaceRef, prefix: string): ReadonlySet<string> {
    return new Set([prefix, this.#deps.router().route(namespace, prefix)?.spelledPath ?? prefix]);
  }

  /** See `LeaseConfirmation`. */
  async tokensOfPrefix(namespace: NamespaceRef, prefix: string): Promise<readonly string[]> {
    const saltedIds = [...(await this.tokensOfLease(namespace, prefix))];
    for (const spelling of this.#spellingsOf(namespace, prefix)) {
      const below = `${withoutEndSlashes(spelling)}/`;
      // Other paths issue only wrapping tokens, which have no leases.
      if (!below.startsWith('auth/')) continue;
      for await (const page of this.tokensBelow(namespace, below, REVOKED_AT_ONCE)) saltedIds.push(...page);
    }
    return saltedIds;
  }

  /** The salted ID of the token whose own lease this is; none for the lease of a secret. */
  async tokensOfLease(namespace: NamespaceRef, id: string): Promise<readonly string[]> {
    const lease = await this.get(namespace, id);
    return lease && !lease.secret ? [lease.saltedTokenId] : [];
  }

  async revokePrefix(namespace: NamespaceRef, prefix: string, options: RevokeOptions): Promise<readonly string[]> {
    const warnings: string[] = [];
    if (!options.force) await this.rejectRestored(namespace, prefix);
    else if (await this.#findRestored(namespace, prefix)) warnings.push(RESTORED_DISCARDED);
    const revoke = async (): Promise<void> => {
      for (const each of this.#spellingsOf(namespace, prefix)) {
        await this.#revokeBelow(namespace, each, options);
        if (options.force) await dismissUnconfirmed(this.#deps, namespace, each);
        else warnings.push(...(await unconfirmedBelow(this.#deps.backend, namespace, each)));
      }
      if (options.force) await this.#confirmed.forgetDismissed();
    };
    await (options.force ? timed(this.#deps, 'expire.revoke-force', revoke) : revoke());
    return warnings;
  }

  /** Returns the leases under a prefix that a restore has lost. */
  listedBelow(namespace: NamespaceRef, prefix: string): Promise<readonly ListedLease[]> {
    return this.listed.below(namespace, this.#spellingsOf(namespace, prefix));
  }

  async rejectListed(namespace: NamespaceRef, prefix: string): Promise<void> {
    this.listed.reject(await this.listedBelow(namespace, prefix), 'nothing is changed, because ');
  }

  async rejectRestored(namespace: NamespaceRef, prefix: string): Promise<void> {
    const id = await this.#findRestored(namespace, prefix);
    if (id === undefined) return;
    const folder = withoutEndSlashes(folderOf(id));
    const text =
      `this cluster is a copy, and the original may depend on the restored leases of ${folder}, so it cannot revoke ` +
      `them. "coffer lease revoke -force -prefix ${folder}" discards them here, and leaves their credentials valid`;
    throw badRequest(pauseMessage('takeover-pending', text));
  }

  /** Returns the ID of a lease under the prefix whose revocation would have to wait for a takeover. */
  async #findRestored(namespace: NamespaceRef, prefix: string): Promise<string | undefined> {
    if (!awaitsTakeover(this.#deps)) return undefined;
    const waits = async (id: string): Promise<boolean> => {
      const held = await this.#revoker.heldBy({ namespaceId: namespace.id, id });
      return pauseOf(this.#deps, 'lease-request', held) === 'takeover-pending';
    };
    for (const spelling of this.#spellingsOf(namespace, prefix)) {
      if (await waits(spelling)) return spelling;
      for await (const names of this.#namesBelow(namespace, asFolder(spelling)))
        for (const { id } of names) if (await waits(id)) return id;
    }
    return undefined;
  }

  async revocationWarning(namespace: NamespaceRef, id: string): Promise<string | undefined> {
    const unconfirmed = await unconfirmedOf(this.#deps.backend, namespace, id);
    return unconfirmed ?? this.listed.warningsOf(await this.listed.withId(namespace, id))[0];
  }

  async #revokeBelow(namespace: NamespaceRef, prefix: string, options: RevokeOptions): Promise<void> {
    if (!prefix.endsWith('/') && (await this.get(namespace, prefix))) await this.revoke(namespace, prefix, options);
    let held: PauseSubject | undefined;
    const pages = this.#unheld(this.#namesBelow(namespace, asFolder(prefix)), (name, subject) =>
      options.force || options.dropHeld ? this.#revoker.discard(name) : void (held ??= subject),
    );
    if (options.sync) await inParallel(this.#begun(pages), (name) => this.#revoker.revokeNow(name, options.force));
    else for await (const names of pages) await this.#revoker.makeDue(names);
    // Last, so that the leases of other mounts under the prefix are revoked all the same.
    rejectIfPaused(this.#deps, 'lease-request', 'revoke leases', held);
  }

  /** The pages without the leases of held mounts, which go to `onHeld`. */
  async *#unheld(
    pages: AsyncIterable<readonly LeaseName[]>,
    onHeld: (name: LeaseName, subject: PauseSubject) => MaybePromise<void>,
  ): AsyncGenerator<readonly LeaseName[]> {
    for await (const names of pages) {
      const holders = await Promise.all(names.map((name) => this.#revoker.heldBy(name)));
      await Promise.all(names.map(async (name, at) => holders[at] && onHeld(name, holders[at])));
      yield names.filter((_, at) => !holders[at]);
    }
  }

  resumeDue(): void {
    this.#due.look();
  }

  async *#namesBelow({ id: namespaceId }: NamespaceRef, below: string): AsyncGenerator<readonly LeaseName[]> {
    const naming = leasesOf(namespaceId);
    for await (const keys of keyPages(this.#deps.backend, naming + below, REVOKED_AT_ONCE))
      yield keys.map((key) => ({ namespaceId, id: key.slice(naming.length) }));
  }

  async *#begun(pages: AsyncIterable<readonly LeaseName[]>): AsyncGenerator<LeaseName> {
    for await (const names of pages) {
      await this.#revoker.beginNow(names);
      yield* names;
    }
  }

  /** See `SessionTermination`. */
  markLease(namespace: NamespaceRef, id: string): Promise<void> {
    return this.#mark([{ namespaceId: namespace.id, id }]);
  }

  markLeasesOfToken({ saltedId, type }: { readonly saltedId: string; readonly type: string }): Promise<void> {
    if (type !== 'batch') this.#markedTokens.add(saltedId);
    return this.#markBelow(leasesOfToken(saltedId));
  }

  markBatchLeasesOfEntity(entityId: string): Promise<void> {
    return this.#markBelow(`${BATCH_OWNER_KEYS}${encodeURIComponent(entityId)}/`);
  }

  async #markBelow(prefix: string): Promise<void> {
    for await (const keys of keyPages(this.#deps.backend, prefix, REVOKED_AT_ONCE))
      await this.#mark(keys.map((key) => leaseNameOf(key, prefix)));
  }

  #mark(names: readonly LeaseName[]): Promise<void> {
    return this.#deps.transactor.run(async (tx) => {
      for (const { namespaceId, id } of names) {
        const lease = await tx.getParsed(idKey(namespaceId, id), parseLease);
        if (lease?.secret && !lease.terminateSessions) putLease(tx, { ...lease, terminateSessions: true }, lease);
      }
    });
  }

  async revokeByToken(saltedTokenId: string, isBelowExpired?: () => Promise<boolean>): Promise<void> {
    const prefix = leasesOfToken(saltedTokenId);
    if (this.#markedTokens.delete(saltedTokenId)) await this.#markBelow(prefix);
    // The original cluster may have renewed the token's ancestor, so nobody has asked for this revocation.
    const isExpiry = awaitsTakeover(this.#deps) && (await isBelowExpired?.()) === true;
    for await (const keys of keyPages(this.#deps.backend, prefix, REVOKED_AT_ONCE))
      await this.#revoker.makeDueWithToken(
        saltedTokenId,
        keys.map((key) => leaseNameOf(key, prefix)),
        isExpiry,
      );
  }

  revokeOfBatchTokens: BatchTokenLeases['revokeOfBatchTokens'] = (scope, isRevoked) =>
    this.#makeDue(this.#ofBatchTokens(scope, isRevoked));

  #ofBatchTokens(
    ...[{ saltedId, owner }, isRevoked]: Parameters<BatchTokenLeases['revokeOfBatchTokens']>
  ): AsyncGenerator<readonly LeaseName[]> {
    const index = saltedId ? leasesOfTokensIn(namespaceIdOf(saltedId)) : BATCH_OWNER_KEYS;
    const matches = async ({ batchToken }: LeaseEntry): Promise<boolean> => !!batchToken && isRevoked(batchToken);
    return this.#matching(this.#leasesIn(index, saltedId ?? owner), matches);
  }

  /** See `LeasesByHolder`. */
  revokeMatching(namespaceId: string, matches: (lease: LeaseEntry) => Promise<boolean>): Promise<void> {
    return this.#makeDue(this.#matching(this.#leasesIn(leasesOfTokensIn(namespaceId)), matches));
  }

  hasHolderIndex(): Promise<boolean> {
    return this.holders.backfill.isComplete();
  }

  revokeOfHolders: LeasesByHolder['revokeOfHolders'] = async (holderIds, matches) => {
    await this.holders.addImported();
    // The imported ones come first, because another withdrawal may move them to their holders meanwhile.
    for (const holderId of new Set([IMPORTED_HOLDER, ...holderIds]))
      await this.#makeDue(this.#matching(this.#leasesIn(HOLDER_KEYS, encodeURIComponent(holderId)), matches));
  };

  async #makeDue(pages: AsyncIterable<readonly LeaseName[]>): Promise<void> {
    for await (const names of pages) await this.#revoker.makeDue(names);
  }

  /** Yields the names of the leases that match, some at a time. */
  async *#matching(
    leases: AsyncIterable<LeaseEntry>,
    matches: (lease: LeaseEntry) => Promise<boolean>,
  ): AsyncGenerator<readonly LeaseName[]> {
    const names: LeaseName[] = [];
    for await (const lease of leases) {
      if (await matches(lease)) names.push({ namespaceId: lease.namespace.id, id: lease.id });
      if (names.length === REVOKED_AT_ONCE) yield names.splice(0);
    }
    if (names.length > 0) yield names;
  }

  /** @param index has the keys `<holder>/<namespace ID>/<lease ID>` @param holder left out for all holders */
  async *#leasesIn(index: string, holder?: string): AsyncGenerator<StoredLease> {
    const { backend } = this.#deps;
    for await (const keys of keyPages(backend, holder ? `${index}${holder}/` : index, REVOKED_AT_ONCE)) {
      for (const key of keys) {
        const name = leaseNameIn(index, key);
        const lease = await backend.getParsed(idKey(name.namespaceId, name.id), parseLease);
        if (lease) yield lease;
      }
      await loopShare();
    }
  }

  /** See `LeasesByToken`. */
  ofToken(saltedTokenId: string): AsyncGenerator<LeaseEntry> {
    return this.#indexedBelow(leasesOfToken(saltedTokenId));
  }

  ofBatchTokens(entityId: string): AsyncGenerator<LeaseEntry> {
    return this.#indexedBelow(`${BATCH_OWNER_KEYS}${encodeURIComponent(entityId)}/`);
  }

  async *#indexedBelow(prefix: string): AsyncGenerator<LeaseEntry> {
    const { backend } = this.#deps;
    for await (const keys of keyPages(backend, prefix, REVOKED_AT_ONCE))
      for (const { namespaceId, id } of keys.map((key) => leaseNameOf(key, prefix))) {
        const lease = await backend.getParsed(idKey(namespaceId, id), parseLease);
        if (lease) yield lease;
      }
  }

  /** See `LeasesByPath`. */
  async *below(namespace: NamespaceRef, prefix: string): AsyncGenerator<LeaseEntry> {
    for await (const names of this.#namesBelow(namespace, prefix))
      for (const lease of await Promise.all(names.map(async ({ id }) => this.get(namespace, id))))
        if (lease) yield lease;
  }

  async *tokensBelow(namespace: NamespaceRef, prefix: string, pageSize: number): AsyncGenerator<readonly string[]> {
    for await (const keys of keyPages(this.#deps.backend, leasesOf(namespace.id) + prefix, pageSize))
      yield keys.map((key) => key.slice(key.lastIndexOf('/h') + 2));
  }

  /** Leases that could not be revoked in many attempts. @param isDeep also those of namespaces below */
  irrevocable(limit: number, namespace = ROOT_NAMESPACE, isDeep = false): Promise<readonly LeaseEntry[]> {
    return this.#survey.irrevocable(limit, namespace, isDeep);
  }

  /** How many leases there are; reads index keys only, page by page. */
  count(namespace: NamespaceRef, kind: 'all' | 'irrevocable'): Promise<number> {
    return this.#survey.count(namespace, kind);
  }

  /** When each lease is due, in milliseconds since 1970, from the first; reads index keys only, page by page. */
  dueTimes(): ReturnType<LeaseSurvey['dueTimes']> {
    return this.#survey.dueTimes();
  }

  each(visit: Parameters<LeaseManager['each']>[0]): Promise<void> {
    return this.#survey.each(visit);
  }

  countExpired: LeaseManager['countExpired'] = (groupsOf) =>
    new ExpiredLeases(this.#deps.backend, this.#deps.clock, groupsOf, (lease) => this.#leavesQuota(lease));

  /** Whether an overdue lease stops counting: a token that has expired, or a secret whose revocation is paused. */
  async #leavesQuota(lease: StoredLease): Promise<boolean> {
    if (lease.secret) return this.#revoker.isExpiryPaused(lease);
    const { expiresMs } = await this.#tokenLeases.current(lease);
    return expiresMs <= this.#deps.clock.nowMs();
  }

  /** As `tidy`, in the background, and looks for what is due. @returns warnings */
  tidySoon(namespace: NamespaceRef): readonly string[] {
    this.tidy(namespace).then(
      (count) => {
        this.#deps.log.info('lease tidy finished', { putBack: count });
        this.#due.look();
      },
      (error: unknown) => this.#deps.log.warn('lease tidy failed', { error }),
    );
    return tidyWarnings(this.#deps.clock, 'trustedMs');
  }

  /** Puts back what fell out of the index of due times. @returns how many leases */
  tidy(namespace: NamespaceRef): Promise<number> {
    return this.#survey.tidy(namespace);
  }
}
