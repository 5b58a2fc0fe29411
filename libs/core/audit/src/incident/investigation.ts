import { isWithin, namespaceIdOf } from '@coffer/core-api';
import type { AuditLogs, LeasesByToken, NamespaceTree, TokenStore } from '@coffer/core-api';
import type { Secret } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import { loggedForms } from '../search/searchable-device.ts';
import { LogTrail } from './log-trail.ts';
import type { FoundRequest, LogTrailDeps, Scope } from './log-trail.ts';
import { storedTokens } from './stored-tokens.ts';
import { TokenFamily } from './token-family.ts';
import type { FamilyToken } from './token-family.ts';
import { WrappedResponses } from './wrapped-responses.ts';

export interface InvestigationDeps extends LogTrailDeps {
  readonly audit: AuditLogs;
  readonly tokens: Pick<TokenStore, 'all' | 'lookup'>;
  readonly leases: LeasesByToken;
  readonly namespaces: Pick<NamespaceTree, 'byId' | 'childNames' | 'resolve'>;
}

/** What has leaked. */
export interface Subject {
  readonly type: 'token' | 'accessor' | 'entity';
  readonly value: Secret<string>;
}

export interface FoundLease {
  readonly namespace: NamespaceRef;
  readonly id: string;
  readonly token: FamilyToken;
}

/** The writes of one path, and the reads that returned data. Times in milliseconds since 1970. */
export interface PathAccess {
  readonly namespace: NamespaceRef;
  readonly mountAccessor: string;
  /** Where the mount was at the time. */
  readonly mountPoint: string;
  /** Below the mount. */
  readonly path: string;
  /** 0 if it was only written. The destination of a copy counts as read. */
  readMs: number;
  /** Of the last read or write, with the version that it returned. */
  lastMs: number;
  version: number | undefined;
}

/** A report lists so many requests. Further ones still count for its tokens, leases, roles and secrets. */
export const REQUESTS_MAX = 10_000;
/** Bounds the size of a cluster call. */
const KEYS_PER_SEARCH = 2000;
/** Allows for the clocks of other nodes, and for requests in flight. */
const MARGIN_MS = 120_000;
const WRITES: ReadonlySet<string> = new Set(['create', 'update', 'patch']);

/** Follows a subject through the audit logs, generation by generation, until no new token turns up. */
export class Investigation {
  readonly subject: Subject;
  readonly scope: Scope;
  readonly family: TokenFamily;
  readonly trail: LogTrail;
  readonly wrappings: WrappedResponses;
  /** Tokens that may belong to a namespace outside of the scope, where they may be valid. */
  readonly outsiders = new Set<FamilyToken>();
  readonly requests: { readonly request: FoundRequest; readonly token: FamilyToken }[] = [];
  readonly leases = new Map<string, FoundLease>();
  readonly accesses = new Map<string, PathAccess>();
  /** Requests beyond `REQUESTS_MAX`. */
  omitted = 0;
  /** A search ran out of time. */
  isCutShort = false;
  readonly #deps: InvestigationDeps;
  /** Requests that involve a wrapping token of the family. Their callers may turn out to be of the family, too. */
  readonly #ofOthers = new Set<FoundRequest>();
  readonly #loggedLeases: FoundLease[] = [];
  #lastRunMs: number | undefined;

  constructor(deps: InvestigationDeps, subject: Subject, scope: Scope) {
    this.#deps = deps;
    this.subject = subject;
    this.scope = scope;
    this.family = new TokenFamily((text) => loggedForms(deps.audit, scope.device, text));
    this.trail = new LogTrail(deps, scope);
    this.wrappings = new WrappedResponses(this.family);
  }

  /** Each further run adds what has happened since the one before. @param budgetMs for searching the logs */
  async run(budgetMs: number): Promise<void> {
    const { clock } = this.#deps;
    const { family, subject } = this;
    const entityId = subject.type === 'entity' ? subject.value.reveal() : undefined;
    const previousMs = this.#lastRunMs;
    this.#lastRunMs = clock.nowMs();
    if (previousMs === undefined && entityId === undefined) await this.#addSubject();
    const searched = previousMs === undefined ? [] : family.keys;
    await family.load(storedTokens(this.#deps, this.scope.namespace), entityId);
    const deadlineMs = clock.monotonicMs() + budgetMs;
    const search = async (keys: readonly string[], fromMs: number, entity?: string): Promise<void> => {
      const isDone =
        clock.monotonicMs() < deadlineMs &&
        (await this.trail.search({ keys, entityId: entity }, fromMs - MARGIN_MS, deadlineMs, this.#visit));
      this.isCutShort ||= !isDone;
    };
    for (let at = 0; at < searched.length; at += KEYS_PER_SEARCH)
      await search(searched.slice(at, at + KEYS_PER_SEARCH), previousMs ?? 0);
    // The first search reads all lines, so that it finds where the coverage of each log begins.
    if (previousMs === undefined) await search(family.takeUnsearched(KEYS_PER_SEARCH).keys, 0, entityId);
    else if (entityId !== undefined) await search([], previousMs, entityId);
    for (;;) {
      const { keys, issuedMs } = family.takeUnsearched(KEYS_PER_SEARCH);
      if (keys.length === 0) break;
      await search(keys, issuedMs);
    }
    for (const request of this.#ofOthers) if (family.find(request.caller)) this.#visit(request);
    await this.#addLoggedLeases();
    await this.#addStoredLeases();
    await this.#findOutsiders();
  }

  async #addSubject(): Promise<void> {
    const { type, value } = this.subject;
    const entry = type === 'token' ? await this.#deps.tokens.lookup(value) : undefined;
    const keys = [value.reveal()];
    if (!entry || !isWithin(entry.namespace, this.scope.namespace))
      this.family.add({ keys, namespaceId: namespaceIdOf(value.reveal()) });
    else if (entry.type === 'service') this.family.add({ keys: [...keys, entry.accessor] });
    else {
      const { displayName, entityId, createdMs: issuedMs, ttlSeconds } = entry;
      this.family.add({
        keys,
        type: 'batch',
        displayName,
        entityId,
        issuedMs,
        ttlSeconds,
        namespaceId: entry.namespace.id,
      });
    }
  }

  readonly #visit = (request: FoundRequest): void => {
    const { family, subject } = this;
    const isOfEntity = subject.type === 'entity' && request.caller.entityId === subject.value.reveal();
    const caller = isOfEntity || family.find(request.caller) ? family.add(request.caller) : undefined;
    if (!caller) this.#ofOthers.add(request);
    else {
      this.#ofOthers.delete(request);
      if (this.requests.length < REQUESTS_MAX) this.requests.push({ request, token: caller });
      else this.omitted++;
    }
    const token = this.wrappings.follow(request, caller);
    if (!token || request.outcome !== 'fine') return;
    const { namespace, leaseId, path } = request;
    // A renewal names a lease, too, which may be somebody else's.
    if (leaseId !== undefined && (leaseId.startsWith(path) || request.unwrapped))
      this.#loggedLeases.push({ namespace, id: leaseId, token });
    this.#noteAccess(request);
  };

  #noteAccess({ namespace, mountAccessor, mountPoint, operation, timeMs, version, ...request }: FoundRequest): void {
    if (mountAccessor === undefined || mountPoint === undefined) return;
    // A device may leave out the data of responses.
    const mayHaveData = request.hasData || request.isIndirect || Boolean(this.scope.device.options.exclude);
    if (operation === 'read' ? !mayHaveData : !WRITES.has(operation)) return;
    const path = request.path.slice(mountPoint.length);
    const key = `${mountAccessor} ${path}`;
    const access = this.accesses.get(key) ?? {
      namespace,
      mountAccessor,
      mountPoint,
      path,
      readMs: 0,
      lastMs: 0,
      version,
    };
    this.accesses.set(key, access);
    if (operation === 'read' || request.isIndirect) access.readMs = Math.max(access.readMs, timeMs);
    if (timeMs > access.lastMs) Object.assign(access, { lastMs: timeMs, version });
  }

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
