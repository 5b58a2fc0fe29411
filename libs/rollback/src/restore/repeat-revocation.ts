import { serveInternal } from '@coffer/core-pipeline';
import type { StageContext } from '@coffer/core-pipeline';
import type { Random, Secret } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { ErrorCode } from '@coffer/sdk';
import type { PresentState } from '../comparison/present-state.ts';
import type { StoredObject } from '../failback/stored-report.ts';

const REQUEST_MS_MAX = 90_000;

export interface RepeatContext extends StageContext {
  readonly random: Random;
  readonly present: PresentState;
  readonly token: Secret<string>;
}

/** Why access is not withdrawn. Only that of a rejected request has a code. */
export interface RepeatFailure {
  readonly message: string;
  readonly code?: ErrorCode;
}

/** Whether `repeatRevocation` has a way to withdraw this access. */
export const isRepeatable = ({ repeat, type, saltedTokenId }: StoredObject): boolean =>
  repeat !== undefined || (type === 'token' && saltedTokenId !== undefined);

/** Withdraws access again, unless that is done. @returns why it is not withdrawn @throws StorageError */
export async function repeatRevocation(
  object: StoredObject,
  context: RepeatContext,
): Promise<RepeatFailure | undefined> {
  const { present, token, clock, random } = context;
  const { status, request, remedy, namespace: path } = await present.show(object);
  if (status === 'resolved') return undefined;
  const namespace = present.namespaces.find((one) => one.path === path);
  let failure: RepeatFailure | undefined = { message: remedy };
  if (request && namespace) {
    // The credential's own system must not delay serving, nor be called during a hold.
    const isQueued = object.type === 'lease' && !object.saltedTokenId;
    const data: Record<string, unknown> = { ...object.repeat?.body, ...(isQueued && { sync: false }) };
    // An end time would miss the batch tokens that were issued while the clock was ahead.
    if (object.isOpenEnded) delete data.issued_before;
    const error = await serveInternal(context, {
      id: random.uuid(),
      operation: request.method === 'DELETE' ? 'delete' : 'update',
      namespace,
      path: request.path,
      data,
      token,
      headers: {},
      connection: { remoteAddress: '127.0.0.1', remotePort: 0 },
      deadlineMs: clock.monotonicMs() + REQUEST_MS_MAX,
      signal: NEVER_ABORTED,
      noForwarding: true,
      allowStale: false,
    });
    // The tokens have ended, and the lease is reported as a leftover.
    failure = error?.detail?.type === 'lease-lost' ? undefined : error;
  }
  if (failure === undefined || object.type !== 'token' || !object.saltedTokenId) return failure;
  // No request keeps a token's children without the token itself, or gets into a locked namespace.
  await present.services.tokens[request ? 'revokeTree' : 'revokeOrphan'](object.saltedTokenId);
  return undefined;
}
