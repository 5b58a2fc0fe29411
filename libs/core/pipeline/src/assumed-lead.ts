import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { Epoch, Transaction } from '@coffer/storage';
import type { CoreServices, NodeStatus } from './node-status.ts';
import type { Run } from './run.ts';

/*
 * A write that is committed shows that its node led, so it needs no read barrier before it. Until then the request is
 * judged by a state that may be old. If it ends in any other way, it makes up for the barrier before anybody hears of
 * its end. docs/design/standbys.md has the argument.
 */

/** What a request has taken for granted in the place of a read barrier. */
export interface AssumedLead {
  readonly epoch: Epoch;
  readonly node: Pick<NodeStatus, 'ha'>;
  readonly barrier: CoreServices['barrier'];
}

/** @returns whether the request goes on without a read barrier */
export function assumeLead(run: Run, { barrier }: CoreServices, node: NodeStatus): boolean {
  const { declared, request } = run;
  if (!declared?.onlyStores) return false;
  // A request that is sent again may be answered by its receipt, and second factors are checked outside of the store.
  if (request.slot?.again || request.headers['x-vault-mfa'] !== undefined) return false;
  const epoch = barrier.epochForWrite?.();
  if (epoch === undefined) return false;
  run.assumedLead = { epoch, node, barrier };
  return true;
}

/** @throws StorageError `epoch-lost` for a transaction whose commit would show another reign than the assumed one */
export function refuseOtherReign({ assumedLead }: Run, { epoch }: Transaction): void {
  if (assumedLead && epoch !== assumedLead.epoch) throw leadLost();
}

/** The transaction of the request was written. */
export function leadShown(run: Run): void {
  run.assumedLead = undefined;
}

/**
 * Makes up for the barrier, for a request that has written nothing. Without an assumption it does nothing.
 *
 * @throws StorageError `epoch-lost`, on which the request goes the whole way again; as `Backend.readBarrier`
 */
export function confirmLead(run: Run): MaybePromise<void> {
  const { assumedLead, request } = run;
  if (!assumedLead) return undefined;
  const { epoch, node, barrier } = assumedLead;
  return whenReady(barrier.readBarrier(request.signal === NEVER_ABORTED ? undefined : request.signal), () => {
    const ha = node.ha();
    if (ha.role !== 'active' || ha.epoch !== epoch) throw leadLost();
    leadShown(run);
  });
}

/**
 * A refusal rests on the state, and counts once that is confirmed. Failures of the store say nothing of the state, and
 * must stay as they are: a write in doubt is never tried again.
 *
 * @returns the failure that counts
 */
export async function confirmedFailure(run: Run, error: unknown): Promise<unknown> {
  try {
    if (error instanceof RequestError) await confirmLead(run);
    return error;
  } catch (unconfirmed) {
    return unconfirmed;
  } finally {
    run.assumedLead = undefined;
  }
}

const leadLost = (): StorageError =>
  new StorageError('epoch-lost', 'the active node changed while the request was judged; nothing was written');
