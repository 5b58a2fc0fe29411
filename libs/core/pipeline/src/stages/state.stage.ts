import { whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { assumeLead } from '../assumed-lead.ts';
import type { CoreServices, NodeStatus } from '../node-status.ts';
import type { Run } from '../run.ts';
import { isRead } from '../runs-where.ts';
import type { StageContext } from '../stage.ts';
import { forward } from '../step.ts';
import type { Step } from '../step.ts';

/** How long a read waits for the state that it must see, in milliseconds, within its own deadline. */
const WAIT_MS_MAX = 5000;
const LOOK_MS = 5;

/**
 * Waits until this node has all that was acknowledged before, and what the client knows of (`X-Vault-Index`).
 * A plain write may leave it to its commit to show that.
 *
 * @throws StorageError where no leader is known; RequestError `bad-request`, `precondition-failed` for an index
 */
export function awaitState(run: Run, services: CoreServices, { node, clock }: StageContext): MaybePromise<Step | void> {
  const { request } = run;
  if (run.aboutNode) return undefined;
  const { requiredState } = request;
  // A client that gives up soon by itself is not listened to.
  const signal = request.signal === NEVER_ABORTED ? undefined : request.signal;
  const barrier = (): MaybePromise<void> => (mayBeStale(run, node) ? undefined : services.barrier.readBarrier(signal));
  if (requiredState === undefined) return assumeLead(run, services, node) ? undefined : barrier();
  const index = services.stateTokens.indexOf(requiredState);
  if (request.whenBehind !== undefined && isBehind(services, index)) {
    if (request.whenBehind === 'forward' && node.ha().role !== 'active')
      return forward('its client knows a newer state');
    throw new RequestError('precondition-failed', 'required index state not present');
  }
  return whenReady(barrier(), () => untilReached(services, index, request, clock));
}

/**
 * Old state is enough to read about this very node, and for clients that say so; but only while this node hears a
 * leader: one that is cut off would honour revoked tokens for as long as that lasts.
 */
function mayBeStale({ request, declared, path }: Run, node: NodeStatus): boolean {
  // A change needs a token that is good by now: who was thrown out must not seal a node that is cut off.
  if (declared?.runs === 'local') return isRead(request.operation) || path?.unauthenticated === true;
  if (!request.allowStale) return false;
  const ha = node.ha();
  return ha.role === 'active' || ha.leader !== undefined;
}

/** Whether the state here lacks what was written up to an index. */
function isBehind(services: CoreServices, index: number): boolean {
  return services.barrier.appliedIndex() < index;
}

/** Waits until the state here has it. @throws RequestError `precondition-failed` if that takes too long */
function untilReached(services: CoreServices, index: number, request: Request, clock: Clock): MaybePromise<void> {
  const { barrier } = services;
  if (barrier.appliedIndex() >= index) return undefined;
  const waitMs = Math.max(0, Math.min(WAIT_MS_MAX, request.deadlineMs - clock.monotonicMs()));
  return new Promise((resolve, reject) => {
    const end = (): void => {
      stop();
      cancel();
      if (barrier.appliedIndex() >= index) resolve();
      else reject(new RequestError('precondition-failed', 'required index state not present'));
    };
    // Looked at rather than told: entries that change no key count, too, and nobody is told of those.
    const stop = clock.every(LOOK_MS, () => {
      if (barrier.appliedIndex() >= index) end();
    });
    const cancel = clock.after(waitMs, end);
  });
}
