/* What a performance secondary serves from its copy, and what it leaves to the primary. */
import { RequestError, badRequest } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { NodeStatus } from '../node-status.ts';
import type { Outcome } from '../outcome.ts';
import { belongsElsewhere } from '../retryable.ts';
import type { AtLeast, Run, UnsealedRun } from '../run.ts';
import { forward, isOutcome } from '../stage.ts';
import type { Forward, Passage, StageContext } from '../stage.ts';
import { reasonToForward } from './forward.stage.ts';

/** Forwarded, these would act on the primary's seal or disks, although the operator has addressed this site. */
const staysOnSite = ({ path }: UnsealedRun): boolean =>
  path?.onSecondary === 'reject' || (path?.effect === 'site' && path.onSecondary !== 'forward');

const unavailable = (text: string): RequestError => new RequestError('unavailable', text, { retryAfterSeconds: 1 });

const askPrimary = (cause?: unknown): StorageError =>
  new StorageError('not-active', 'the primary may have a newer state', { cause });

/**
 * Decides before any handler runs, since a handler may act on an external system before it writes.
 *
 * @throws RequestError for a request that can be neither served nor forwarded
 */
export function routeOnSecondary(run: UnsealedRun, { node }: StageContext): Forward | undefined {
  const { performance, request, services } = run;
  if (!performance) return undefined;
  if (request.bodyStream || staysOnSite(run))
    throw badRequest('a performance secondary does not forward this request: send it to the primary');
  if (run.declared?.runs === 'local') {
    requireServing(run, node);
    return undefined;
  }
  const reason = performance.notServingReason() ?? reasonToForward(run, node);
  if (reason !== undefined) return forward(reason);
  if (run.route?.mount.entry.external) return forward('external plugins run on the primary');
  if (request.headers['x-vault-mfa'] !== undefined) return forward('used MFA codes are stored');
  const { requiredState, whenBehind } = request;
  if (requiredState === undefined || services.stateTokens.indexOf(requiredState, 'wal') <= performance.wal())
    return undefined;
  // Never waited for: the number may be of writes that a disaster has lost.
  if (whenBehind === 'fail' && performance.isDisconnected())
    throw new RequestError('precondition-failed', 'required index state not present');
  return forward('its client knows a newer state');
}

/** For what cannot be forwarded, such as an open stream. @throws RequestError `unavailable` on a stale copy */
export function requireServing({ onSecondary }: UnsealedRun, node: NodeStatus): void {
  const reason = onSecondary ? undefined : node.replicationGate?.()?.performance?.notServingReason();
  if (reason !== undefined)
    throw unavailable(`this performance secondary is not serving: ${reason} (condition: secondary-not-serving)`);
}

/**
 * A token, entity or key version may be newer than the copy, so the primary decides what fails here. A missing entry
 * is an ordinary stale read, and a quota is this node's own.
 *
 * @returns the error that takes the place of this one
 */
export function deferFailure({ performance, declared, request }: UnsealedRun, error: unknown): unknown {
  if (!performance || declared?.runs === 'local' || !(error instanceof RequestError)) return error;
  if (error.status === 404 || error.status === 429 || error.code === 'overloaded') return error;
  if (!performance.isDisconnected()) return askPrimary(error);
  // With 403 a client would discard a token that may be valid. A batch token is neither stored nor renewed.
  return error.code === 'invalid-token' && !request.token?.reveal().startsWith('hvb.')
    ? unavailable('the token is unknown or expired on this performance secondary, which cannot reach the primary')
    : error;
}

/** As `deferFailure`, for the items of a batch request. @throws StorageError `not-active` */
export function deferPartialFailure({ performance, path }: UnsealedRun, outcome: Outcome): void {
  if (!performance || !path?.fields.batch_input || outcome.kind !== 'answered' || performance.isDisconnected()) return;
  const { batch_results: results } = (outcome.response?.data ?? {}) as { readonly batch_results?: unknown };
  if (Array.isArray(results) && results.some((item: { readonly error?: unknown }) => item.error)) throw askPrimary();
}

/** On the leader, sends to the primary what a standby would send to its leader. The site's own paths never go there. */
export function towardsPrimary({ performance, declared }: AtLeast<Run>, passage: Passage, node: NodeStatus): Passage {
  if (!performance || isOutcome(passage) || !belongsElsewhere(passage)) return passage;
  if (node.ha().role !== 'active' || declared?.runs === 'local') return passage;
  return { ...(passage.kind === 'forward' ? passage : forward('it needs the primary')), toPrimary: performance };
}
