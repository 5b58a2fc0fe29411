import { visitMount } from '@coffer/core-mounts';
import type { BACKEND, Sent, handled } from '@coffer/plugin-protocol';
import { PathTable, RequestError } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import { checkPlugin } from './check-plugin.ts';
import { PluginError } from './plugin.ts';
import type { MountSetup, WireRequest, WireResponse } from './plugin.ts';
import { RunningEngine } from './running-engine.ts';
import type { Place } from './running-engine.ts';
import { serveHelp } from './serve-help.ts';
import { renewLease, revokeLease } from './serve-lease.ts';
import { renewLogin, resolveRole } from './serve-login.ts';
import { checkExistence, servePath } from './serve-path.ts';
import { specialPaths } from './special-paths.ts';
import type { SpecialPaths } from './special-paths.ts';
import { clientError, clientFailure, wireError } from './wire-response.ts';

/** The operations of clients, by their names on the wire. */
const OPERATIONS: ReadonlyMap<string, Operation> = new Map([
  ...(['read', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const).map((name) => [name, name] as const),
  ['header', 'head'],
]);

/** One mount, from `Setup` to `Cleanup`. An engine that failed to start is started again when it is next needed. */
export class PluginBackend {
  readonly specialPaths: SpecialPaths;
  readonly #setup: MountSetup;
  readonly #paths: PathTable<unknown>;
  readonly #place: Place = { path: '', accessor: '' };
  #current: { readonly running: RunningEngine; readonly started: Promise<void> } | undefined;
  #periodic: Promise<void> | undefined;
  #isClosed = false;

  /** It uses no storage: a server also sets a plugin up only to ask for its version. @throws Error */
  constructor(setup: MountSetup) {
    const { plugin, options, uuid } = setup;
    const isMounted = uuid !== '';
    if (isMounted) plugin.type.checkOptions?.(options);
    const type = (isMounted ? plugin.type.forOptions?.(options) : undefined) ?? plugin.type;
    this.#setup = { ...setup, plugin: { ...plugin, type } };
    checkPlugin(this.#setup.plugin);
    this.#paths = new PathTable(type.paths);
    this.specialPaths = specialPaths(type.paths);
  }

  async #running(): Promise<RunningEngine> {
    if (this.#isClosed) throw new PluginError('the mount has been stopped');
    if (!this.#current || this.#current.running.hasEnded) {
      const running = new RunningEngine(this.#setup);
      const stopped = Promise.resolve(this.#current?.running.stop());
      this.#current = { running, started: stopped.then(() => running.start(this.#place)) };
    }
    const { running, started } = this.#current;
    await started;
    return running;
  }

  /** A failure is only logged: Vault would not try again, and the next request does. */
  async initialize(): Promise<void> {
    await this.#running().catch((error: unknown) => this.#setup.log.error('the engine failed to start', { error }));
  }

  async exists(wire: WireRequest, signal: AbortSignal): Promise<Sent<typeof BACKEND.HandleExistenceCheck.response>> {
    try {
      const match = this.#paths.match(wire.path);
      if (!match?.path.exists) return {};
      this.#notePlace(wire);
      const exists = await checkExistence(await this.#running(), { wire, match, operation: 'update', signal });
      return { checkFound: exists !== undefined, exists };
    } catch (error) {
      return { error: wireError(clientError(error, this.#setup.log)) };
    }
  }

  /** Never rejects. */
  async handle(wire: WireRequest, signal: AbortSignal): Promise<Sent<typeof handled>> {
    try {
      this.#notePlace(wire);
      return { response: await this.#serve(wire, signal) };
    } catch (thrown) {
      const error = clientError(thrown, this.#setup.log);
      return OPERATIONS.has(wire.operation) ? clientFailure(error) : { error: wireError(error) };
    }
  }

  #notePlace({ mountPoint, mountAccessor }: WireRequest): void {
    this.#place.path = mountPoint || this.#place.path;
    this.#place.accessor = mountAccessor || this.#place.accessor;
  }

  async #serve(wire: WireRequest, signal: AbortSignal): Promise<WireResponse | undefined> {
    const running = await this.#running();
    const match = this.#paths.match(wire.path);
    if (wire.operation === 'resolve-role') return resolveRole(running, wire, match);
    if (wire.operation === 'help') return serveHelp(running.live, wire.path, match);
    await running.system.refresh();
    if (wire.operation === 'rollback') return this.#runPeriodic(running, signal);
    if (wire.operation === 'revoke') return revokeLease(running, wire, signal);
    if (wire.operation === 'renew') return (wire.auth ? renewLogin : renewLease)(running, wire, signal);
    const operation = OPERATIONS.get(wire.operation);
    if (!operation) throw new RequestError('unsupported-operation');
    if (!match) throw new RequestError('unsupported-path');
    return servePath(running, { wire, match, operation, signal });
  }

  /** Servers send `rollback` about once a minute. */
  async #runPeriodic({ live }: RunningEngine, signal: AbortSignal): Promise<undefined> {
    this.#periodic ??= visitMount(live, this.#setup.clock, signal).finally(() => (this.#periodic = undefined));
    await this.#periodic;
  }

  /** Another node has changed a key. */
  invalidate(key: string): void {
    this.#current?.running.store.changed([key]);
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#current?.running.stop();
  }
}
