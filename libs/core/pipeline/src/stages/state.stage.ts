import type { Clock } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { CoreServices, NodeStatus } from '../node-status.ts';
import type { UnsealedRun } from '../run.ts';
import { isRead } from '../runs-where.ts';
import { forward } from '../stage.ts';
import type { Forward, StageContext } from '../stage.ts';

/** How long `X-Vault-Inconsistent: fail` waits for the leader to confirm the state, in milliseconds. */
const CONFIRM_MS_MAX = 250;

/**
 * Waits until this node has all that was acknowledged before, and what the client knows of (`X-Vault-Index`).
 * A plain write may leave it to its commit to show that.
 *
 * The read barrier covers every index that this log has issued. One that is still higher after it is from before a
 * restore or a recovery: it is never waited for, since clients keep the highest index that they have seen.
 *
 * @throws StorageError where no leader is known; RequestError `bad-request`, `precondition-failed` for an index
 */
export async function awaitState(run: UnsealedRun, { node, clock }: StageContext): Promise<Forward | undefined> {
  const { request, services } = run;
  const { requiredState, whenBehind } = request;
  // There the index is that of another log, and nothing is committed: see `routeOnSecondary`.
  const isCopy = node.replicationGate?.()?.performance !== undefined;
  if (run.aboutNode || (requiredState === undefined && !isCopy && run.leadership.defer(run, node))) return undefined;
  const isBehind =
    !isCopy &&
    requiredState !== undefined &&
    services.stateTokens.indexOf(requiredState) > services.barrier.appliedIndex();
  if (isBehind && whenBehind !== undefined && node.ha().role !== 'active') {
    if (whenBehind === 'forward') return forward('its client knows a newer state');
    await confirmSoon(services, clock);
  } else if (isBehind || !mayBeStale(run, node)) {
    // A client that gives up soon by itself is not listened to.
    await services.barrier.readBarrier(request.signal === NEVER_ABORTED ? undefined : request.signal);
  }
  return undefined;
}

/**
 * Old state is enough to read about this very node, and for clients that say so; but only while this node hears a
 * leader: one that is cut off would honour revoked tokens for as long as that lasts.
 */
function mayBeStale({ request, declared, path }: UnsealedRun, node: NodeStatus): boolean {
  // A change needs a token that is good by now: who was thrown out must not seal a node that is cut off.
  if (declared?.runs === 'local') return isRead(request.operation) || path?.unauthenticated === true;
  if (!request.allowStale) return false;
  const ha = node.ha();
  return ha.role === 'active' || ha.leader !== undefined;
}

/** @throws RequestError `precondition-failed` unless the read barrier is passed soon */
async function confirmSoon({ barrier }: CoreServices, clock: Clock): Promise<void> {
  const missing = new RequestError('precondition-failed', 'required index state not present');
  const late = Promise.withResolvers<never>();
  const cancel = clock.after(CONFIRM_MS_MAX, () => late.reject(missing));
  try {
    await Promise.race([barrier.readBarrier(), late.promise]);
  } catch (error) {
    throw error instanceof StorageError ? missing : error;
  } finally {
    cancel();
  }
}
