import type { PauseSources } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { OutsideWork } from '@coffer/core-engine-host';
import { pauseError } from '@coffer/core-records';
import { RequestError } from '@coffer/sdk';
import type { AccountClaim, DefinedIntent, StorageView } from '@coffer/sdk';
import type { ServingRun } from '../run.ts';

const MOUNT_ONLY: PauseSources = {};

/** A handler's changes to external systems. Each happens once, and is rolled back unless the request commits. */
export class ExternalEffects {
  #work: OutsideWork | undefined;
  /** The functions that release the request's claims on accounts. */
  #releases: (() => void)[] | undefined;
  #hasEnded = false;

  /** The handler has called an external system. */
  get hasStarted(): boolean {
    return this.#work !== undefined;
  }

  /** It has recorded the intent to change one. */
  get hasIntents(): boolean {
    return this.#work?.hasIntents ?? false;
  }

  /** A repeated handler gets the results of its earlier attempts. */
  beforeHandler(): void {
    this.#work?.beginRun();
  }

  /** See `RequestContext.outside`. */
  perform<D extends object, T>(
    { route, request, declared, reauthorization }: ServingRun,
    intent: DefinedIntent<never, D>,
    work: (begin: (data: D) => Promise<void>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (declared.onlyStores)
      return Promise.reject(
        new RequestError('internal', 'a handler that is declared `onlyStores` did something outside'),
      );
    // A login may ask its identity provider: that changes no credential of the source server.
    const isLogin = route.mount.entry.table === 'auth' && route.path?.unauthenticated;
    // The cluster's pauses apply later, when the work records an intent or connects.
    const error = pauseError(MOUNT_ONLY, 'external-call', 'create or change external credentials', route.mount);
    if (error && !isLogin) return Promise.reject(error);
    this.#work ??= new OutsideWork(route.mount, route.mount.context.clock, request);
    return this.#work.do(intent, (begin, signal) => reauthorization.guard(() => work(begin, signal)));
  }

  /** See `RequestContext.claim`. */
  async claim(run: ServingRun, claim: AccountClaim): Promise<void> {
    const { namespace } = run.request;
    const mayRead = (path: string): boolean => permits(run, { namespace, path, operation: 'read' });
    const release = await run.route.mount.context.system.claim?.(claim, mayRead);
    if (!release) return;
    // A handler may go on after its request has timed out.
    if (this.#hasEnded) release();
    else (this.#releases ??= []).push(release);
  }

  /** Deletes the intents of completed effects, in the request's transaction. */
  afterHandler(view: StorageView): void {
    this.#work?.settle(view);
  }

  /** Schedules the rollback of what was not committed, and releases the claims. */
  end(isCommitted: boolean): void {
    this.#work?.end(isCommitted);
    this.#hasEnded = true;
    if (this.#releases) for (const release of this.#releases) release();
  }
}
