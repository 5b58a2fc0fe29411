import type { AuditLogs, LeasesByToken, NamespaceTree } from '@coffer/core-api';
import { namespaceIdOf } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import type { Callers } from '@coffer/feature-log-search';
import { loggedForms } from '@coffer/feature-log-search';
import type { NamespaceRef } from '@coffer/sdk';
import { IssuedCredentials } from './issued-credentials.ts';
import { Lineage } from './lineage.ts';
import { LogTrail } from './log-trail.ts';
import type { FoundRequest, LogTrailDeps, Scope } from './log-trail.ts';
import { PathAccesses } from './path-accesses.ts';
import type { ScopeMounts } from './scope-mounts.ts';
import type { StoredSubject, Subject } from './stored-subject.ts';
import { descendantsOf, storedTokens } from './stored-tokens.ts';
import type { StoredToken, StoredTokensDeps } from './stored-tokens.ts';
import { TokenFamily } from './token-family.ts';
import type { FamilyToken } from './token-family.ts';
import { WrappedResponses } from './wrapped-responses.ts';

export type InvestigationDeps = LogTrailDeps &
  StoredTokensDeps & {
    readonly audit: AuditLogs;
    readonly leases: Pick<LeasesByToken, 'ofToken'>;
    readonly namespaces: Pick<NamespaceTree, 'byId'>;
    readonly mounts: ScopeMounts;
    /** Tokens that are listed with their leases, but whose reads and writes do not count. */
    readonly ignores?: (token: FamilyToken) => boolean;
  };

export interface FoundLease {
  readonly namespace: NamespaceRef;
  readonly id: string;
  readonly token: FamilyToken;
}

/** A report lists so many requests. Further ones still count for all its other lists. */
export const REQUESTS_MAX = 10_000;
/** Bounds the size of a cluster call. */
const KEYS_PER_SEARCH = 100_000;
/** Allows for the clocks of other nodes, and for requests in flight. */
const MARGIN_MS = 120_000;

/**
 * Follows a subject through the token store and the audit logs. One pass over the logs finds its requests. If they
 * show further tokens, a second one resolves the lineage, and a third one finds the requests of all descendants.
 */
export class Investigation {
  readonly subject: Subject & StoredSubject;
  readonly scope: Scope;
  readonly mounts: ScopeMounts;
  readonly family: TokenFamily;
  readonly trail: LogTrail;
  readonly wrappings: WrappedResponses;
  readonly accesses: PathAccesses;
  readonly credentials: IssuedCredentials;
  /** Tokens that may belong to a namespace outside of the scope, where they may be valid. */
  readonly outsiders = new Set<FamilyToken>();
  readonly requests: { readonly request: FoundRequest; readonly token: FamilyToken }[] = [];
  readonly leases = new Map<string, FoundLease>();
  /** Requests beyond `REQUESTS_MAX`. */
  omitted = 0;
  /** A search ran out of time. */
  isCutShort = false;
  readonly #deps: InvestigationDeps;
  /** Requests that involve a token of the family. Their callers may turn out to be of the family, too. */
  readonly #ofOthers = new Set<FoundRequest>();
  readonly #counted = new WeakSet<FoundRequest>();
  readonly #loggedLeases: FoundLease[] = [];
  readonly #storedBatch: StoredToken[] = [];
  #lastRunMs: number | undefined;
  #deadlineMs = 0;

  constructor(deps: InvestigationDeps, subject: Subject & StoredSubject, scope: Scope) {
    this.#deps = deps;
    this.subject = subject;
    this.scope = scope;
    this.mounts = deps.mounts;
    const { device } = scope;
    this.family = new TokenFamily((text) => (device ? loggedForms(deps.audit, device, text) : [text]));
    this.trail = new LogTrail(deps, scope);
    this.wrappings = new WrappedResponses(this.family);
    this.accesses = new PathAccesses(!device?.options.exclude);
    this.credentials = new IssuedCredentials(this, deps.clock);
    const text = subject.value.reveal();
    if (subject.own) this.family.addStored(subject.own, [text]);
    else if (subject.type !== 'entity') this.family.add({ keys: [text], namespaceId: namespaceIdOf(text) });
    for (const token of subject.tokens) this.#addStored(token);
  }

  /** Each further run adds what has happened since the one before. @param budgetMs for searching the logs */
  async run(budgetMs: number): Promise<void> {
    const { clock } = this.#deps;
    const { family } = this;
    const [entityIds, previousMs] = [this.subject.entityIds, this.#lastRunMs];
    this.#lastRunMs = clock.nowMs();
    this.#deadlineMs = clock.monotonicMs() + budgetMs;
    const searched = previousMs === undefined ? [] : family.keys;
    await family.load(storedTokens(this.#deps, this.scope.namespace, this.mounts.fields.idFields), entityIds);
    const walked = new Set<string>();
    await this.#extend(walked);
    let sizeBefore = family.size;
    for (let at = 0; at < searched.length; at += KEYS_PER_SEARCH)
      await this.#search({ keys: searched.slice(at, at + KEYS_PER_SEARCH) }, previousMs ?? 0);
    // The first search reads all lines, so that it finds where the coverage of each log begins.
    if (previousMs === undefined)
      await this.#search({ keys: family.takeUnsearched(KEYS_PER_SEARCH).keys, entityId: entityIds[0] }, 0);
    // A search takes one entity ID.
    for (const entityId of entityIds.slice(previousMs === undefined ? 1 : 0))
      await this.#search({ keys: [], entityId }, previousMs ?? 0);
    if (previousMs === undefined && this.subject.agentId)
      await this.#search({ keys: [], entityId: this.subject.agentId }, 0);
    for (;;) {
      if (family.size > sizeBefore) {
        await this.#addLineage(previousMs ?? 0);
        sizeBefore = Infinity;
      }
      await this.#extend(walked);
      const { keys, issuedMs } = family.takeUnsearched(KEYS_PER_SEARCH);
      if (keys.length === 0) break;
      await this.#search({ keys }, issuedMs);
    }
    this.wrappings.describeBatchTokens();
    for (const [request, token] of this.wrappings.takeReleased()) this.accesses.add(request, token);
    family.addStoredBatch(this.#storedBatch.splice(0));
    await this.#addLoggedLeases();
    await this.#addStoredLeases();
    await this.#findOutsiders();
  }

  async #search(callers: Callers, fromMs: number, visit = this.#visit): Promise<void> {
    const isDone =
      this.#deps.clock.monotonicMs() < this.#deadlineMs &&
      (await this.trail.search({ ...callers, ...this.mounts.fields }, fromMs - MARGIN_MS, this.#deadlineMs, visit));
    this.isCutShort ||= !isDone;
  }

  async #addLineage(fromMs: number): Promise<void> {
    const lineage = new Lineage(this.wrappings.renewalKeys());
    const issuedMs = this.family.tokens.reduce(
      (earliest, token) => Math.min(earliest, token.issuedMs ?? token.loggedMs ?? 0),
      Infinity,
    );
    await this.#search({ keys: [], lineage: true }, Math.max(fromMs, issuedMs), lineage.add);
    lineage.extend(this.family);
  }

  /** Adds what follows without a search. @param walked salted IDs whose descendants have been added */
  async #extend(walked: Set<string>): Promise<void> {
    for (const request of this.#ofOthers) if (this.family.find(request.caller)) this.#visit(request);
    await this.credentials.update();
    for (const { stored } of this.family.tokens) {
      if (!stored || walked.has(stored.saltedId)) continue;
      walked.add(stored.saltedId);
      for await (const token of descendantsOf(this.#deps, stored.saltedId, this.scope.namespace)) {
        walked.add(token.saltedId);
        this.#addStored(token);
      }
    }
  }

  #addStored(token: StoredToken): void {
    if (token.type === 'batch') this.#storedBatch.push(token);
    else this.family.addStored(token);
  }

  readonly #visit = (request: FoundRequest): void => {
    const { family } = this;
    const { namespace, leaseId, path, presentedSecrets, issuedSecrets = [] } = request;
    const issuer = family.holderOf(presentedSecrets);
    // The caller of a completed login is the token that it returns.
    const isLogin = issuer !== undefined && request.caller.type !== undefined;
    const { entityIds, agentId } = this.subject;
    const actorId = agentId && agentId === request.caller.agentId ? entityIds[0] : request.caller.actorId;
    const isOfEntity = entityIds.some((id) => id === request.caller.entityId || id === actorId);
    const caller =
      isLogin || isOfEntity || family.find(request.caller)
        ? family.add({ ...request.caller, actorId }, issuer)
        : undefined;
    if (!caller) this.#ofOthers.add(request);
    else {
      this.#ofOthers.delete(request);
      if (this.requests.length < REQUESTS_MAX) this.requests.push({ request, token: caller });
      else this.omitted++;
    }
    for (const token of request.obtained) if (family.find(token)) family.add(token);
    const token = this.wrappings.follow(request, caller);
    const holder = presentedSecrets ? issuer : token;
    if (holder) for (const secret of issuedSecrets) family.addSecret(secret, holder);
    if (!token || this.#counted.has(request)) return;
    if (!caller) this.#counted.add(request);
    // A renewal names a lease, too, which may be somebody else's.
    if (request.outcome === 'fine' && leaseId !== undefined && (leaseId.startsWith(path) || request.unwrapped))
      this.#loggedLeases.push({ namespace, id: leaseId, token });
    if (!request.unwrapped && !request.isHeld && !this.#deps.ignores?.(token)) this.accesses.add(request, token);
  };

  /** A response can be unwrapped through any namespace: the ID of a lease tells which one has it. */
  async #addLoggedLeases(): Promise<void> {
    for (const lease of this.#loggedLeases.splice(0)) {
      const namespace = (await this.#deps.namespaces.byId(namespaceIdOf(lease.id))) ?? lease.namespace;
      // Otherwise the report warns that the origin of the wrapped response is unknown.
      if (isWithin(namespace, this.scope.namespace))
        this.leases.set(`${namespace.id} ${lease.id}`, { ...lease, namespace });
    }
  }

  async #findOutsiders(): Promise<void> {
    this.outsiders.clear();
    for (const token of this.family.tokens) {
      if (token.stored) continue;
      // The tokens of an entity are in its namespace or below.
      const places = [token.namespaceId ?? '', namespaceIdOf(token.entityId ?? '')];
      const inScope = await Promise.all(places.map((id) => this.trail.isInScope(id)));
      if (!inScope.includes(true)) this.outsiders.add(token);
    }
  }

  /** The log lacks leases that are older than it, and those of wrapped responses. */
  async #addStoredLeases(): Promise<void> {
    for (const { namespace, id, of } of this.subject.leases) {
      const key = `${namespace.id} ${id}`;
      if (!this.leases.has(key)) this.leases.set(key, { namespace, id, token: this.family.addStored(of) });
    }
    for (const token of this.family.tokens) {
      if (!token.stored) continue;
      for await (const { namespace, id } of this.#deps.leases.ofToken(token.stored.saltedId)) {
        const key = `${namespace.id} ${id}`;
        if (!this.leases.has(key) && isWithin(namespace, this.scope.namespace))
          this.leases.set(key, { namespace, id, token });
      }
    }
  }
}
