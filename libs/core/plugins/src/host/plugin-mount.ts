import { isDeepStrictEqual } from 'node:util';
import { EngineOverdue, callEngine, workFor } from '@coffer/core-engine-host';
import { isRestored, pauseOf, rejectIfPaused } from '@coffer/core-records';
import type { MountEntry, PauseSubject } from '@coffer/core-api';
import { KeyedLock, backoffMs, sandboxHint } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError, badRequest } from '@coffer/sdk';
import type { MountContext, Request } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { Backend } from './backend.ts';
import type { HostDeps } from './host-deps.ts';
import { notActive } from './process-pool.ts';
import type { ProcessPool, Session } from './process-pool.ts';

const FIRST_PAUSE_MS = 1000;
const PAUSE_MS_MAX = 30_000;

/** A plugin that has responded to none of so many requests for so long gets no more: they would crowd out others. */
const STALLED_REQUESTS = 64;
const STALLED_MS = 5000;

interface Running {
  readonly backend: Backend;
  /** As the plugin was set up. */
  readonly entry: MountEntry;
}

/** A start that failed. Its message may have the plugin's own words, and is for operators. */
class StartFailure extends Error {
  override readonly name = 'StartFailure';
}

/**
 * The instance of a mount that an external plugin serves. On the active node it has one backend at a time; one that has
 * crashed is replaced when it is next needed. On a standby it has none.
 */
export class PluginMount {
  readonly context: MountContext;
  readonly locks = new KeyedLock();
  readonly #deps: HostDeps;
  readonly #processes: ProcessPool;
  #lead = AbortSignal.abort();
  #current: Promise<Running> | undefined;
  #failures = 0;
  #retryMs = 0;
  #inFlight = 0;
  #progressMs = 0;
  #revision = '';

  constructor(deps: HostDeps, processes: ProcessPool, context: MountContext) {
    this.#deps = deps;
    this.#processes = processes;
    this.context = context;
  }

  /** @throws RequestError for a mount that is gone */
  get entry(): MountEntry {
    const live = this.#deps.router.byAccessor(this.context.accessor);
    if (!live) throw new RequestError('no-route', 'the mount no longer exists');
    return live.entry;
  }

  /** Whether its storage may have come with a snapshot, and hold another cluster's credentials. */
  get isRestored(): boolean {
    return isRestored(this.#deps, this.entry);
  }

  /** An auth method starts in a copy, since operators need their logins. */
  get #startSubject(): PauseSubject {
    const { entry } = this;
    return { entry, isRestored: entry.table === 'secret' && this.isRestored };
  }

  get leads(): boolean {
    return !this.#lead.aborted;
  }

  /** Of an auth method: differs once a user or role may have changed, on this node or under another leader. */
  get revision(): string {
    return this.#revision;
  }

  /** Runs a request that may change users or roles. A login during it may have seen either state. */
  async revising<T>(work: () => Promise<T>): Promise<T> {
    this.#revision = this.#deps.random.uuid();
    try {
      return await work();
    } finally {
      this.#revision = this.#deps.random.uuid();
    }
  }

  /** Starts the plugin in the background. It stops with the signal. */
  lead(signal: AbortSignal): void {
    this.#lead = signal;
    this.#revision = this.#deps.random.uuid();
    this.#failures = 0;
    signal.addEventListener('abort', () => void this.close(), { once: true });
    this.restart();
  }

  /** Never rejects. */
  close(): Promise<void> {
    return closed(this.#current);
  }

  /** A plugin may do background work of its own. While the cluster's is paused, only a request starts it. */
  restart(): void {
    const subject = { entry: this.entry, isRestored: true };
    if (this.leads) void (pauseOf(this.#deps, 'maintenance', subject) ? this.close() : this.#replace());
  }

  /** Nothing could keep a plugin from acting on other systems, so it does not run with another server's data. */
  #checkMayRun(): void {
    rejectIfPaused(this.#deps, 'plugin-start', 'start its plugin', this.#startSubject);
    const refusal = this.context.system.connectionRefusal?.();
    if (refusal) throw refusal;
  }

  /** See `ExternalHooks`, as for the next. */
  async released(): Promise<void> {
    this.restart();
    await Promise.allSettled([this.#current]);
  }

  async started(): Promise<void> {
    await (pauseOf(this.#deps, 'maintenance', { isRestored: true })
      ? this.reload()
      : this.#current?.catch(forOperators));
  }

  async hasFailed(): Promise<boolean> {
    if (this.#failures === 0) await Promise.allSettled([this.#current]);
    return this.#failures > 0;
  }

  /** The new process starts first: where that fails, the old one goes on serving. */
  async reload(): Promise<void> {
    if (!this.leads) throw notActive();
    if (pauseOf(this.#deps, 'plugin-start', this.#startSubject)) return;
    this.#checkMayRun();
    const before = await this.#current?.catch(() => undefined);
    before?.backend.session.retire();
    const session = await this.#acquire().catch((error: unknown) => forOperators(this.#failureOf(error)));
    await this.#replace(session).catch(forOperators);
  }

  /**
   * Runs `work` once, with the backend; it is started where there is none.
   *
   * @throws RequestError; StorageError `not-active` where `work` has not run; what `work` throws
   */
  async use<T>(work: (backend: Backend) => Promise<T>): Promise<T> {
    const { clock } = this.context;
    if (this.#inFlight === 0) this.#progressMs = clock.monotonicMs();
    else if (this.#inFlight >= STALLED_REQUESTS && clock.monotonicMs() - this.#progressMs > STALLED_MS)
      throw new RequestError('unavailable', `the plugin of ${this.context.path()} is not responding; try again`);
    this.#inFlight++;
    try {
      const result = await work(await this.#backend());
      this.#progressMs = clock.monotonicMs();
      return result;
    } finally {
      this.#inFlight--;
    }
  }

  /** As `use`, until the client leaves or its deadline passes. @throws RequestError also `gateway-timeout` */
  useFor<T>(
    request: Pick<Request, 'deadlineMs' | 'signal'>,
    work: (backend: Backend, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { clock } = this.context;
    const call = {
      hook: 'the plugin',
      limitMs: Math.max(0, request.deadlineMs - clock.monotonicMs()),
      until: request.signal === NEVER_ABORTED ? [] : [request.signal],
    };
    return callEngine(this, clock, call, (signal) => this.use((backend) => work(backend, signal))).catch(
      (error: unknown) => {
        throw error instanceof EngineOverdue ? new RequestError('gateway-timeout', undefined, { cause: error }) : error;
      },
    );
  }

  async #backend(): Promise<Backend> {
    this.#checkMayRun();
    for (let hasStarted = false; ;) {
      const current = this.#current;
      const running = await current?.catch(() => undefined);
      if (!this.leads) throw notActive();
      if (current !== this.#current) continue;
      if (running?.backend.isUsable && fits(running.entry, this.entry)) return running.backend;
      if (hasStarted || (!running && this.context.clock.monotonicMs() < this.#retryMs)) {
        // Anybody may send a login, so the cause stays in the log.
        const text = `the plugin of ${this.context.path()} is not running; see the server's log for the cause (condition: mount-unavailable)`;
        throw new RequestError('outside-failed', text, { retryAfterSeconds: 1 });
      }
      hasStarted = true;
      void this.#replace();
    }
  }

  /** One backend ends before the next begins, since each guards the mount's storage by locks of its own. */
  #replace(session?: Session): Promise<Running> {
    const [before, lead] = [this.#current, this.#lead];
    // In the mount's scope, so that the plugin's writes are not taken for those of the request that came first.
    const next = workFor(this, async () => {
      await closed(before);
      return this.#start(session ?? (await this.#acquire()), lead);
    }).catch((error: unknown) => {
      throw this.#failed(error, lead);
    });
    // Those who wait for it get the failure; nobody may be waiting.
    next.catch(() => undefined);
    return (this.#current = next);
  }

  async #acquire(): Promise<Session> {
    const { table, type, pluginVersion, namespace } = this.entry;
    const plugin = await this.#deps.catalog.resolve(table, type, pluginVersion, namespace);
    if (!this.leads) throw notActive();
    return this.#processes.acquire(plugin, namespace);
  }

  async #start(session: Session, lead: AbortSignal): Promise<Running> {
    const backend = new Backend({ deps: this.#deps, mount: this.context, entry: () => this.entry }, session, lead);
    try {
      lead.throwIfAborted();
      const { entry } = this;
      const external = await backend.setUp();
      if (!isDeepStrictEqual(external, this.entry.external)) await this.#deps.mounts().notePlugin(entry.uuid, external);
      await backend.initialize();
      this.#failures = 0;
      return { backend, entry };
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  #failed(error: unknown, lead: AbortSignal): Error {
    if (lead.aborted) return notActive();
    const { clock, log, path } = this.context;
    const pauseMs = backoffMs(this.#failures++, FIRST_PAUSE_MS, PAUSE_MS_MAX);
    this.#retryMs = clock.monotonicMs() + pauseMs;
    const failure = this.#failureOf(error);
    log.error('plugin could not be started', { path: path(), reason: failure.message, pauseMs });
    return failure;
  }

  #failureOf(error: unknown): Error {
    if (error instanceof StorageError) return error;
    if (error instanceof RequestError && error.code === 'tenant-quota-exceeded') return error;
    const reason = error instanceof Error ? error.message + sandboxHint(error) : 'unknown error';
    return new StartFailure(`plugin "${this.context.type}" could not be started: ${reason}`, { cause: error });
  }
}

/** A plugin gets its options at its setup, and may be allowed in one namespace and not in another. */
const fits = (then: MountEntry, now: MountEntry): boolean =>
  then.namespace.id === now.namespace.id && isDeepStrictEqual(then.options, now.options);

/** One that did not start is closed already. */
const closed = async (running: Promise<Running> | undefined): Promise<void> =>
  running?.then(
    ({ backend }) => backend.close(),
    () => undefined,
  );

function forOperators(error: unknown): never {
  throw error instanceof StartFailure ? badRequest(error.message) : error;
}
