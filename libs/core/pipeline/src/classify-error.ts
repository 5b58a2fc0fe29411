import { BarrierError } from '@coffer/barrier';
import { RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { ForwardFailure } from './forward-failure.ts';
import type { NodeStatus } from './node-status.ts';

/** What the client is told of a failure; the failure itself goes to the log as the cause. */
export function classify(error: unknown): RequestError {
  if (error instanceof RequestError) return error;
  if (error instanceof StorageError) return ofStorage(error);
  if (error instanceof BarrierError) {
    if (error.code === 'sealed') return new RequestError('sealed', undefined, { cause: error });
    if (error.code === 'not-initialized') return new RequestError('not-initialized', undefined, { cause: error });
    if (error.code === 'corrupt') return new RequestError('internal', undefined, { cause: error });
    const isOutside = error.code === 'guard-away' || error.code === 'unopened';
    const code = isOutside ? 'outside-failed' : 'bad-request';
    return new RequestError(code, error.message, { cause: error });
  }
  if (error instanceof ForwardFailure) return ofForwarding(error);
  return new RequestError('internal', undefined, { cause: error });
}

/** Names the condition of the node's storage in an error that it causes. `sys/health` tells it to everyone. */
export function withStorageCondition(error: RequestError, node: Pick<NodeStatus, 'storageCondition'>): RequestError {
  const { code, message, cause, retryAfterSeconds } = error;
  const isOfStorage = cause instanceof StorageError && (cause.code === 'corrupt' || cause.code === 'disk');
  const condition = error.status >= 500 && (isOfStorage || code === 'standby') && node.storageCondition?.();
  if (!condition) return error;
  const options = { cause, ...(retryAfterSeconds && { retryAfterSeconds }) };
  return new RequestError(code, `${message} (condition: ${condition})`, options);
}

function ofForwarding(error: ForwardFailure): RequestError {
  switch (error.kind) {
    case 'unsent':
      return new RequestError('standby', undefined, { cause: error, retryAfterSeconds: 1 });
    case 'busy':
      return new RequestError('overloaded', 'too many requests are waiting for the active node; try again', {
        cause: error,
        retryAfterSeconds: 1,
      });
    case 'too-large':
      return new RequestError('too-large', 'the request is too large to forward to the active node', {
        cause: error,
      });
    case 'interrupted':
    case 'unanswered':
      return new RequestError('in-doubt', undefined, { cause: error, retryAfterSeconds: 1 });
  }
}

function ofStorage(error: StorageError): RequestError {
  switch (error.code) {
    case 'not-active':
    case 'epoch-lost':
    case 'no-leader':
      return new RequestError('standby', undefined, { cause: error, retryAfterSeconds: 1 });
    case 'in-doubt':
      return new RequestError('in-doubt', undefined, { cause: error, retryAfterSeconds: 1 });
    case 'deadline':
      return new RequestError('gateway-timeout', undefined, { cause: error });
    case 'too-large':
      return new RequestError('too-large', error.message, { cause: error });
    case 'conflict':
      return new RequestError('overloaded', 'too many concurrent writes to the same entry; try again', {
        cause: error,
        retryAfterSeconds: 1,
      });
    case 'disk':
      // Nothing was written; another node can do it, or this one when its disk works again.
      return new RequestError('unavailable', "this node's storage is unavailable", {
        cause: error,
        retryAfterSeconds: 1,
      });
    case 'corrupt':
      return new RequestError('internal', 'stored data is corrupt: see the server log', { cause: error });
    case 'closed':
      return new RequestError('internal', undefined, { cause: error });
  }
}

/** For a token that has ended only if the clock of this node is right. */
export function timeUnknown(): RequestError {
  const text =
    "cannot check token expiry: this node's clock is skewed or not yet compared with the cluster (condition: clock-skew)";
  return new RequestError('unavailable', text, { retryAfterSeconds: 1 });
}
