import { LogGate, whenReady } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random, Secret } from '@coffer/kernel';
import { askEngine } from '@coffer/core-engine-host';
import { encodeJson } from '@coffer/core-records';
import type {
  Identity,
  LeaseManager,
  LeasePlace,
  Meter,
  Mounts,
  NamespaceTree,
  NewLease,
  PartVerdict,
  Quotas,
  Route,
  RoutedRequest,
  Router,
  TokenStore,
} from '@coffer/core-api';
import { RequestError, coerceFields } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { ExemptPaths } from './exempt-paths.ts';
import { parseLeaseLimit } from './lease-limit.ts';
import type { LeaseLimit } from './lease-limit.ts';
import { LeaseQuotas } from './lease-quotas.ts';
import { DEFAULT_CONFIG, parseConfig } from './quota-config.ts';
import type { QuotaConfig } from './quota-config.ts';
import { QuotaPlaces } from './quota-places.ts';
import { QuotaTable } from './quota-table.ts';
import type { AskedPlace } from './quota-table.ts';
import { countsEntities, parseRateLimit } from './rate-limit.ts';
import type { RateLimit } from './rate-limit.ts';
import { runningLimits } from './running-limits.ts';
import type { RunningLimit } from './running-limits.ts';
import { StoredQuotas } from './stored-quotas.ts';
import type { QuotaReader } from './stored-quotas.ts';

const QUOTAS = 'sys/quotas/';
const CONFIG = `${QUOTAS}config`;
/** There is a limit for the request, and room below it. */
const COUNTED: PartVerdict = Object.freeze({});
/** After this long a node that could not read the limits tries again, in milliseconds. */
const RETRY_MS = 1000;

export interface QuotaServiceDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly router: Router;
  readonly namespaces: () => Pick<NamespaceTree, 'resolve' | 'lineage'>;
  readonly mounts: () => Pick<Mounts, 'awaken' | 'requireComplete'>;
  readonly leases: () => Pick<LeaseManager, 'each' | 'countExpired'>;
  readonly identity: () => Pick<Identity, 'entity'>;
  readonly tokens: () => Pick<TokenStore, 'lookup'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter?: Meter;
}

/** What requests are judged by. Replaced as a whole when something is written. */
interface Rules {
  readonly config: QuotaConfig;
  readonly limits: QuotaTable<RunningLimit>;
  readonly leaseLimits: QuotaTable<{ readonly limit: LeaseLimit }>;
  readonly exempt: ExemptPaths;
  readonly absolutelyExempt: ExemptPaths;
}

const rulesOf = (config: QuotaConfig, limits: QuotaTable<RunningLimit>, leaseLimits: readonly LeaseLimit[]): Rules => ({
  config,
  limits,
  leaseLimits: new QuotaTable(leaseLimits.map((limit) => ({ limit }))),
  exempt: new ExemptPaths(config.rate_limit_exempt_paths),
  absolutelyExempt: new ExemptPaths(config.absolute_rate_limit_exempt_paths ?? []),
});

/**
 * Rate limits: how many requests a client may send in an interval. Each node counts those that reach it, forwarded ones
 * by the address of their client. Lease count quotas: how many leases there may be, in the whole cluster.
 */
export class QuotaService implements Quotas {
  readonly places: QuotaPlaces;
  readonly rateLimits: StoredQuotas<RateLimit>;
  readonly leaseLimits: StoredQuotas<LeaseLimit>;
  readonly leaseQuotas: LeaseQuotas;
  readonly #deps: QuotaServiceDeps;
  /** Without `enable_rate_limit_audit_logging`: picks the rejections that are audited all the same. */
  readonly #auditSamples: LogGate;
  /** The limits that have counted a request which reaches other paths than its own. */
  readonly #counted = new WeakMap<Request, Set<RunningLimit | undefined>>();
  #rules = rulesOf(DEFAULT_CONFIG, new QuotaTable([]), []);
  /** Rules that were written and are not read yet: requests wait for them. */
  #reading: Promise<void> | undefined;
  /** Something was written since the last reading began. */
  #isOutdated = false;
  /** Of the last reading. */
  #failure: { readonly error: unknown } | undefined;
  /** Until all records were read once, there are no previous rules to keep. */
  #hasLoaded = false;
  #unsubscribe: (() => void) | undefined;
  #cancelRetry: (() => void) | undefined;

  constructor(deps: QuotaServiceDeps) {
    this.#deps = deps;
    this.#auditSamples = new LogGate(deps.clock);
    this.places = new QuotaPlaces(deps);
    this.rateLimits = new StoredQuotas(this.places, `${QUOTAS}rate-limit/`, parseRateLimit);
    this.leaseLimits = new StoredQuotas(this.places, `${QUOTAS}lease-count/`, parseLeaseLimit, (tx, limit) => {
      this.leaseQuotas.drop(tx, limit);
    });
    this.leaseQuotas = new LeaseQuotas({
      ...deps,
      stored: this.leaseLimits,
      table: () => this.#leaseTable(),
      requireLoaded: () => (this.#hasLoaded ? undefined : this.#requireCurrent()),
      requireCurrent: () => this.#requireCurrent(),
    });
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#deps.backend.subscribe((batch) => {
      if (batch.everything || batch.keys.some((key) => key.startsWith(QUOTAS))) this.#follow();
      this.leaseQuotas.applied(batch);
    });
    this.#follow();
    await this.#reading;
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
    this.#cancelRetry?.();
  }

  /** Reads what was written. One reading runs at a time, so that a failure keeps the result of the one before. */
  #follow(): void {
    this.#isOutdated = true;
    this.#reading ??= this.#readUntilCurrent();
  }

  async #readUntilCurrent(): Promise<void> {
    while (this.#isOutdated) {
      this.#isOutdated = false;
      this.#cancelRetry?.();
      try {
        const errors: unknown[] = [];
        const rules = await this.#read(errors);
        if (errors.length === 0 || !this.#hasLoaded) this.#rules = rules;
        if (errors.length > 0) throw errors[0];
        this.#hasLoaded = true;
        this.#failure = undefined;
      } catch (error) {
        this.#failure = { error };
        if (this.#unsubscribe === undefined) break;
        // A restore can seal the node just before this service stops; the seal is logged by itself.
        const level = (error as { readonly code?: unknown }).code === 'sealed' ? 'debug' : 'warn';
        this.#deps.log[level]('failed to load all quotas; those loaded so far stay in effect', { error });
        this.#cancelRetry = this.#deps.clock.after(RETRY_MS, () => this.#follow());
      }
    }
    this.#reading = undefined;
  }

  /** @param errors gets one for each record that could not be read, and that the result lacks */
  async #read(errors: unknown[]): Promise<Rules> {
    const { backend, meter } = this.#deps;
    const reader = collectingErrors(backend, errors);
    const [config = DEFAULT_CONFIG, rateLimits, leaseLimits] = await Promise.all([
      reader.getParsed(CONFIG, parseConfig),
      this.rateLimits.all(reader),
      this.leaseLimits.all(reader),
    ]);
    for (const { name } of rateLimits) meter?.begin('quota.rate_limit.violation', { name });
    for (const { name } of leaseLimits) meter?.begin('quota.lease_count.violation', { name });
    return rulesOf(config, runningLimits(rateLimits, this.#rules.limits), leaseLimits);
  }

  #leaseTable(): MaybePromise<QuotaTable<{ readonly limit: LeaseLimit }>> {
    return this.#reading ? this.#reading.then(() => this.#leaseTable()) : this.#rules.leaseLimits;
  }

  async #requireCurrent(): Promise<void> {
    await this.#leaseTable();
    if (this.#failure) throw this.#failure.error;
  }

  // ---- requests

  /** Counts a request of a client. @returns undefined where no limit is for it */
  judge(asked: RoutedRequest): MaybePromise<PartVerdict | undefined> {
    if (this.#reading) return this.#reading.then(() => this.judge(asked));
    const { limits } = this.#rules;
    if (limits.isEmpty || this.#isExempt(asked)) return undefined;
    const { route } = asked;
    if (route?.path?.login && limits.looksAtRoles(route.mount.entry.accessor))
      return roleOf(route, asked).then(async (role) => this.#judgeBy(asked, await this.#limitOf(asked, role)));
    return whenReady(this.#limitOf(asked), (running) => this.#judgeBy(asked, running));
  }

  #limitOf(asked: RoutedRequest, role?: string): MaybePromise<RunningLimit | undefined> {
    return this.#rules.limits.findWithCreators({ ...placeOf(asked), role }, () =>
      this.#deps.namespaces().lineage(this.#deps.backend, asked.request.namespace.id),
    );
  }

  async judgeFoundRole(asked: RoutedRequest, role: string): Promise<PartVerdict | undefined> {
    const running = this.#rules.limits.find({ ...placeOf(asked), role });
    if (running?.limit.role !== role || !asked.route || this.#isExempt(asked)) return undefined;
    return (await roleOf(asked.route, asked)) === role ? undefined : this.#judgeBy(asked, running);
  }

  async countAccess(request: Request, path: string): Promise<void> {
    if (this.#rules.limits.isEmpty) return;
    const at = (where: string): RoutedRequest => {
      const route = this.#deps.router.route(request.namespace, where);
      return { request: { ...request, path: where }, ...(route && { route }) };
    };
    const limitOf = (asked: RoutedRequest): MaybePromise<RunningLimit | undefined> =>
      this.#isExempt(asked) ? undefined : this.#limitOf(asked);
    const own = this.#counted.has(request) ? undefined : await limitOf(at(request.path));
    const counted = this.#counted.get(request) ?? new Set([own]);
    this.#counted.set(request, counted);
    const asked = at(path);
    const running = await limitOf(asked);
    if (counted.has(running)) return;
    const verdict = await this.#judgeBy(asked, running);
    verdict?.told?.();
    if (verdict?.refusal) throw verdict.refusal;
    counted.add(running);
  }

  #isExempt({ request: { namespace, path } }: RoutedRequest): boolean {
    const { exempt, absolutelyExempt } = this.#rules;
    return exempt.has(path) || absolutelyExempt.has(namespace.path + path);
  }

  #judgeBy(asked: RoutedRequest, running: RunningLimit | undefined): MaybePromise<PartVerdict | undefined> {
    if (!running) return undefined;
    const { token } = asked.request;
    if (!token || !countsEntities(running.limit)) return this.#count(asked, running, '');
    return this.#countForEntity(asked, running, token);
  }

  async #countForEntity(
    asked: RoutedRequest,
    running: RunningLimit,
    token: Secret<string>,
  ): Promise<PartVerdict | undefined> {
    const found = this.#deps.tokens().lookup(token, asked.request);
    // A token of another issuer that lets nobody in is refused further on, with the reason.
    const entry = await Promise.resolve(found).catch(undefinedIfRefused);
    const entity = entry && (await this.#deps.identity().entity(entry.entityId));
    return this.#count(asked, running, entity?.id ?? entry?.entityId ?? '');
  }

  #count({ request }: RoutedRequest, running: RunningLimit, entityId: string): PartVerdict | undefined {
    const room = running.take(request.connection.remoteAddress, entityId, this.#deps.clock.monotonicMs());
    const { enable_rate_limit_audit_logging: auditsEach, enable_rate_limit_response_headers: shown } =
      this.#rules.config;
    if (room.isAllowed && !shown) return COUNTED;
    const resetSeconds = String(Math.floor(room.resetMs / 1000));
    const headers = {
      'x-ratelimit-limit': String(room.limit),
      'x-ratelimit-remaining': String(room.remaining),
      'x-ratelimit-reset': resetSeconds,
      ...(room.isAllowed ? {} : { 'retry-after': resetSeconds }),
    };
    const told = shown ? { headers } : {};
    if (room.isAllowed) return told;
    const { name } = running.limit;
    const text = `request path "${request.namespace.path}${request.path}": rate limit quota exceeded: "${name}"`;
    const note = (): void => this.#deps.meter?.count('quota.rate_limit.violation', { name });
    const recorded = auditsEach || this.#auditSamples.opens(name);
    const refusal = new RequestError('quota-exceeded', text, { detail: { type: 'rate-limited' } });
    return { ...told, refusal, recorded, told: note };
  }

  // ---- leases

  addLease(tx: Transaction, lease: NewLease): MaybePromise<void> {
    return this.leaseQuotas.add(tx, lease);
  }

  removeLease(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): MaybePromise<void> {
    return this.leaseQuotas.remove(tx, lease);
  }

  isCounted(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): MaybePromise<boolean> {
    return this.leaseQuotas.isCounted(tx, lease);
  }

  refuseFull(tx: Transaction, place: LeasePlace): MaybePromise<void> {
    return this.leaseQuotas.refuseFull(tx, place);
  }

  refuseKnownFull(place: LeasePlace): void {
    this.leaseQuotas.refuseKnownFull(place);
  }

  async roleForLease(asked: RoutedRequest, found?: string): Promise<string | undefined> {
    const { route } = asked;
    if (!route) return undefined;
    const table = await this.#leaseTable();
    return table.looksAtRoles(route.mount.entry.accessor) ? (found ?? roleOf(route, asked)) : undefined;
  }

  // ---- sys/quotas

  async forgetNamespace(tx: Transaction, path: string): Promise<void> {
    await this.rateLimits.forgetNamespace(tx, path);
    if (await this.leaseLimits.forgetNamespace(tx, path)) this.leaseQuotas.changed(tx, false);
  }

  /** Takes the limits of a mount along to the namespace that it has moved to. */
  async followMount(tx: Transaction, accessor: string, namespacePath: string): Promise<void> {
    for (const quotas of [this.rateLimits, this.leaseLimits]) await quotas.followMount(tx, accessor, namespacePath);
  }

  async config(tx: Transaction): Promise<QuotaConfig> {
    return (await tx.getParsed(CONFIG, parseConfig)) ?? DEFAULT_CONFIG;
  }

  /** The stored quotas by type. */
  async stored(): Promise<Readonly<Record<string, readonly (RateLimit | LeaseLimit)[]>>> {
    const { backend } = this.#deps;
    return { 'rate-limit': await this.rateLimits.all(backend), 'lease-count': await this.leaseLimits.all(backend) };
  }

  writeConfig(tx: Transaction, config: QuotaConfig): void {
    tx.put(CONFIG, encodeJson(config));
  }
}

const collectingErrors = (reader: QuotaReader, errors: unknown[]): QuotaReader => ({
  list: (prefix) => reader.list(prefix),
  async getParsed(key, parse) {
    try {
      return await reader.getParsed(key, parse);
    } catch (error) {
      errors.push(error);
      return undefined;
    }
  },
});

function undefinedIfRefused(error: unknown): undefined {
  if (!(error instanceof RequestError)) throw error;
}

const placeOf = ({ request, route }: RoutedRequest): AskedPlace => ({
  namespacePath: request.namespace.path,
  mountAccessor: route?.mount.entry.accessor,
  relativePath: route?.relativePath,
});

/**
 * The role that a login would have, without doing it. Fields that say nothing of use have none: the login will tell.
 */
async function roleOf(route: Route, { request }: RoutedRequest): Promise<string | undefined> {
  const { mount, path, captures, relativePath } = route;
  const { type, engine, context } = mount;
  if (!type.loginRole || !path) return undefined;
  try {
    const { values } = coerceFields(path.fields, captures, request.data, path.arbitraryFields ?? false);
    const data = type.external ? request.data : values;
    return await askEngine(mount, () => type.loginRole?.(engine, data, relativePath, context.view));
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}
