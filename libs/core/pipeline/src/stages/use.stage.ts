import { BarrierError } from '@coffer/barrier';
import { RequestError, badRequest } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { TokenEntry } from '@coffer/core-api';
import type { CoreServices } from '../node-status.ts';
import { isRetryable } from '../retryable.ts';
import type { CallerRun, ServingRun } from '../run.ts';

/** The token of a request that costs it a use. */
export const payingToken = ({ token, path }: CallerRun): TokenEntry | undefined =>
  token && token.numUses > 0 && !path?.keepsUseCount ? token : undefined;

/** A wrapping token at the older way to unwrap. A read that cannot return the response must not destroy it. */
const readsWrapped = ({ request }: CallerRun, token: TokenEntry): boolean =>
  token.wrapping === true && request.operation === 'read' && request.path === 'cubbyhole/response';

/**
 * Serves a request. Where its token counts its uses, one is written down first: of many requests at once only so many
 * as there are uses get to a handler, which may have effects beside its transaction. What fails has cost a use, too.
 *
 * @throws RequestError `invalid-token` where no use is left; as `serve`
 */
export function forOneUse<T>(run: ServingRun, serve: () => Promise<T>): Promise<T> {
  const token = payingToken(run);
  return token ? spendUse(run, token, serve) : serve();
}

async function spendUse<T>(run: ServingRun, token: TokenEntry, serve: () => Promise<T>): Promise<T> {
  if (readsWrapped(run, token) && token.policies.includes('control-group'))
    throw badRequest('the token wraps a control group request: use sys/wrapping/unwrap');
  const { services } = run;
  const { allowed, last } = await services.tokens.spendUseFirst(token);
  run.isUseSettled = true;
  if (!allowed) throw new RequestError('invalid-token');
  if (last) run.isLastUse = true;
  try {
    return await serve();
  } catch (error) {
    throw last && !run.path.noopWhileSealed ? explained(error) : error;
  } finally {
    if (last) await endSpent(services, token);
  }
}

/**
 * The end of a token revokes its leases: what its last use would be given is good for nothing.
 *
 * @throws RequestError `bad-request` with Vault's text
 */
export function refuseLeaseOfLastUse({ isLastUse }: CallerRun): void {
  if (isLastUse)
    throw badRequest(
      'Secret cannot be returned; token had one use left, so leased credentials were immediately revoked.',
    );
}

/** What is about this very node cannot be asked of the active one, and only that one counts uses. */
export function usesAreCountedElsewhere(): RequestError {
  return badRequest(
    'a standby cannot count token uses: send this request to the active node, or use a token without num_uses',
  );
}

/** A token with a use limit pays for requests that are refused, too; once, if it has not paid for this one yet. */
export async function spendUseOfRefused(run: CallerRun): Promise<void> {
  const token = payingToken(run);
  if (!token || run.isUseSettled || readsWrapped(run, token)) return;
  const { last } = await run.services.tokens.spendUseFirst(token);
  if (last) await endSpent(run.services, token);
}

/** Where the request has sealed this node, or made another one active, that one finishes what is recorded already. */
async function endSpent({ tokens }: CoreServices, { saltedId }: TokenEntry): Promise<void> {
  try {
    await tokens.revokeTree(saltedId);
  } catch (error) {
    if (!(error instanceof StorageError || error instanceof BarrierError)) throw error;
  }
}

/**
 * What would be tried again, here or on another node, would be refused there: the token is good for nothing any more.
 */
function explained(error: unknown): unknown {
  if (!isRetryable(error)) return error;
  return new RequestError('standby', "the active node changed after the token's last use was consumed", {
    cause: error,
  });
}
