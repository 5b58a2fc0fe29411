import { EXPENSIVE_WAITING } from '@coffer/core-api';
import type { Authorizer, CoreRequestContext, Dependents, Hooks, Principal, Quotas, Router } from '@coffer/core-api';
import { Semaphore } from '@coffer/kernel';
import { overloaded } from '@coffer/sdk';
import type { Backend, Transactor } from '@coffer/storage';
import { ArchiveRoom } from './archive-room.ts';
import { ExpiryMonitor } from './expiry/expiry-monitor.ts';
import type { ExpiryMonitorDeps } from './expiry/expiry-monitor.ts';
import { KnownMetadata } from './known-metadata.ts';

/** Each transfer may hold many megabytes of secrets. */
const TOO_MANY = 'too many secrets are being moved; try again';

export interface SecretsServiceDeps extends ExpiryMonitorDeps {
  readonly backend: Pick<Backend, 'subscribe'>;
  readonly router: Router;
  readonly authorizer: Authorizer;
  readonly quotas: () => Pick<Quotas, 'countAccess'>;
  readonly hooks: Pick<Hooks, 'secretsMoving'>;
  readonly dependents: () => Dependents;
}

/** What searching and moving need of the node. */
export class SecretsService {
  readonly router: Router;
  readonly mounts: SecretsServiceDeps['mounts'];
  readonly transactor: Transactor;
  readonly metadata: KnownMetadata;
  readonly quotas: SecretsServiceDeps['quotas'];
  readonly hooks: SecretsServiceDeps['hooks'];
  readonly dependents: SecretsServiceDeps['dependents'];
  readonly reader: SecretsServiceDeps['barrier'];
  readonly #authorizer: Authorizer;
  readonly transfers: Semaphore;
  readonly archives = new ArchiveRoom();
  /** Transfers out of snapshots whose archives have come in. */
  readonly recoveries: Semaphore;
  readonly #deps: SecretsServiceDeps;
  #expiry: ExpiryMonitor | undefined;
  #unsubscribe: (() => void) | undefined;

  constructor(deps: SecretsServiceDeps) {
    const { router, mounts, authorizer, quotas, transactor, clock } = deps;
    this.#deps = deps;
    this.router = router;
    this.mounts = mounts;
    this.#authorizer = authorizer;
    this.quotas = quotas;
    this.hooks = deps.hooks;
    this.dependents = deps.dependents;
    this.reader = deps.barrier;
    this.transactor = transactor;
    this.metadata = new KnownMetadata(clock);
    this.transfers = new Semaphore({ ...EXPENSIVE_WAITING, clock, error: overloaded(TOO_MANY) });
    this.recoveries = new Semaphore({ ...EXPENSIVE_WAITING, clock, error: overloaded(TOO_MANY) });
  }

  /**
   * The caller and its policies as of now: these requests wait in line, and take long.
   *
   * @throws RequestError as `Authorizer.authorize`
   */
  async principalOf(context: CoreRequestContext): Promise<Principal> {
    const { request, transaction } = context;
    await this.#authorizer.requireOpen(request);
    return this.#authorizer.principalOf(await this.#authorizer.authenticate(context, transaction), request);
  }

  start(): void {
    this.#unsubscribe = this.#deps.backend.subscribe((batch) => {
      this.metadata.applied(batch);
      if (batch.everything && this.#expiry) this.monitorExpiry();
      else this.#expiry?.applied(batch);
    });
  }

  /** Starts to watch expiry dates, from what is stored now. Only on the active node. */
  monitorExpiry(): void {
    this.#expiry?.stop();
    this.#expiry = new ExpiryMonitor(this.#deps);
    this.#expiry.start();
  }

  /** Empty on a node that does not watch expiry dates. */
  expiryCounts(): ReturnType<ExpiryMonitor['counts']> {
    return this.#expiry?.counts() ?? [];
  }

  deactivate(): void {
    this.#expiry?.stop();
    this.#expiry = undefined;
  }

  stop(): void {
    this.deactivate();
    this.#unsubscribe?.();
    this.metadata.clear();
  }
}

declare module '@coffer/core-api' {
  interface KnownParts {
    readonly secrets: SecretsService;
  }
}
