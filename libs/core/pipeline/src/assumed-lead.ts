import { AssertionFailure } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Epoch, Transaction } from '@coffer/storage';
import type { CoreServices, NodeStatus } from './node-status.ts';
import { isRetryable } from './retryable.ts';
import type { AtLeast, Run, UnsealedRun } from './run.ts';

/*
 * A write that is committed shows that its node led, so it needs no read barrier before it. Until then the request is
 * judged by a state that may be old. If it ends in any other way, it makes up for the barrier before anybody hears of
 * its end. docs/internals/design/standbys.md has the argument.
 */

/** What a request has taken for granted in the place of a read barrier. */
export interface AssumedLead {
  readonly epoch: Epoch;
  readonly node: Pick<NodeStatus, 'ha'>;
  readonly barrier: CoreServices['barrier'];
  /** Those that the answer had before the request was judged. */
  readonly headers: Run['headers'];
}

/** @returns whether the request goes on without a read barrier */
export function assumeLead(run: UnsealedRun, node: NodeStatus): boolean {
  const { declared, request } = run;
  const { barrier } = run.services;
  if (!declared?.onlyStores) return false;
  // A request that is sent again may be answered by its receipt, and second factors are checked outside of the store.
  if (request.slot?.again || request.headers['x-vault-mfa'] !== undefined) return false;
  const epoch = barrier.epochForWrite?.();
  if (epoch === undefined) return false;
  run.assumedLead = { epoch, node, barrier, headers: run.headers };
  return true;
}

/** @throws StorageError `epoch-lost` for a transaction whose commit would show another reign than the assumed one */
export function refuseOtherReign({ assumedLead }: UnsealedRun, { epoch }: Transaction): void {
  if (assumedLead && epoch !== assumedLead.epoch) throw leadLost();
}

/** The transaction of the request was written. */
export function leadShown(run: AtLeast<Run>): void {
  run.assumedLead = undefined;
}

/**
 * Makes up for the barrier, for a request that has written nothing. Without an assumption it does nothing.
 *
 * @throws StorageError `epoch-lost`, on which the request goes the whole way again; as `Backend.readBarrier`
 */
export async function confirmLead(run: AtLeast<Run>): Promise<void> {
  const { assumedLead } = run;
  if (!assumedLead) return;
  const { epoch, node, barrier } = assumedLead;
  // Without the client's signal: by hanging up it would keep its refusals from the audit, and from its token's uses.
  await barrier.readBarrier();
  const ha = node.ha();
  if (ha.role !== 'active' || ha.epoch !== epoch) throw leadLost();
  leadShown(run);
}

/**
 * Any failure may tell of the state, and counts once that is confirmed. Afterwards nothing is assumed any more.
 *
 * @returns the failure that counts
 */
export async function confirmedFailure(run: AtLeast<Run>, error: unknown): Promise<unknown> {
  const { headers } = run.assumedLead ?? run;
  // Its write may take effect: no error may take its place on which the request would be tried again.
  const isInDoubt = error instanceof StorageError && error.code === 'in-doubt';
  try {
    if (!isInDoubt && !isRetryable(error) && !(error instanceof AssertionFailure)) await confirmLead(run);
    return error;
  } catch (unconfirmed) {
    run.headers = headers;
    return unconfirmed;
  } finally {
    run.assumedLead = undefined;
  }
}

const leadLost = (): StorageError =>
  new StorageError('epoch-lost', 'the active node changed while the request was being authorized; nothing was written');
