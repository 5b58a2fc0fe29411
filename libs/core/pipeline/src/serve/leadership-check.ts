import { AssertionFailure } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Epoch, Transaction } from '@coffer/storage';
import type { NodeStatus } from '../node-status.ts';
import { isRetryable } from '../retryable.ts';
import type { UnsealedRun } from '../run.ts';

interface DeferredBarrier {
  readonly epoch: Epoch;
  readonly node: Pick<NodeStatus, 'ha'>;
  readonly run: UnsealedRun;
  /** The response headers before any unconfirmed state was read. */
  readonly headers: UnsealedRun['headers'];
}

/**
 * A committed write proves that its node was the leader, so it needs no read barrier first. Until the commit, the
 * request is authorized by state that may be stale. If it ends in any other way, the barrier runs before the client or
 * the audit log learns the result. docs/internals/design/standbys.md has the argument.
 */
export class LeadershipCheck {
  #deferred: DeferredBarrier | undefined;

  /** The request skipped its read barrier, and nothing has confirmed leadership since. */
  get isPending(): boolean {
    return this.#deferred !== undefined;
  }

  /** @returns whether the request may go on without a read barrier */
  defer(run: UnsealedRun, node: NodeStatus): boolean {
    const { declared, request, services, headers } = run;
    if (!declared?.onlyStores) return false;
    // A retry may be served from its idempotency record, and MFA is checked outside of the store.
    if (request.slot?.again || request.headers['x-vault-mfa'] !== undefined) return false;
    const epoch = services.barrier.epochForWrite?.();
    if (epoch === undefined) return false;
    this.#deferred = { epoch, node, run, headers };
    return true;
  }

  /** @throws StorageError `epoch-lost` if the commit would prove leadership of another term */
  beforeHandler({ epoch }: Transaction): void {
    if (this.#deferred && epoch !== this.#deferred.epoch) throw leadershipLost();
  }

  /** @throws as `confirm` */
  async afterCommit(hasWritten: boolean): Promise<void> {
    if (hasWritten) this.#deferred = undefined;
    else if (this.#deferred) await this.confirm();
  }

  /**
   * Runs the deferred barrier, if there is one.
   *
   * @throws StorageError `epoch-lost`, on which the request is retried; as `Backend.readBarrier`
   */
  async confirm(): Promise<void> {
    if (!this.#deferred) return;
    const { epoch, node, run } = this.#deferred;
    // Without the client's signal: by disconnecting it would keep a denial from being audited, or from costing a use.
    await run.services.barrier.readBarrier();
    const ha = node.ha();
    if (ha.role !== 'active' || ha.epoch !== epoch) throw leadershipLost();
    this.#deferred = undefined;
  }

  /** An error may reveal state, too. @returns `error`, or the failure to confirm leadership */
  async confirmFailure(error: unknown): Promise<unknown> {
    if (!this.#deferred) return error;
    const { run, headers } = this.#deferred;
    // Its write may take effect: a retryable error must not replace it.
    const isInDoubt = error instanceof StorageError && error.code === 'in-doubt';
    try {
      if (!isInDoubt && !isRetryable(error) && !(error instanceof AssertionFailure)) await this.confirm();
      return error;
    } catch (unconfirmed) {
      run.headers = headers;
      return unconfirmed;
    } finally {
      this.#deferred = undefined;
    }
  }
}

const leadershipLost = (): StorageError =>
  new StorageError('epoch-lost', 'the active node changed while the request was being authorized; nothing was written');
