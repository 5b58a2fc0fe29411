import { setWriter } from '@coffer/core-authorizer';
import type { TokenEntry } from '@coffer/core-api';
import type { Response } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { Answered } from '../outcome.ts';
import { envelope } from '../render.ts';
import { eventsOf } from '../request-events.ts';
import type { ServingRun } from '../run.ts';
import { writerFor } from '../writer-for.ts';
import { auditIn } from './audit.stage.ts';

export function answer(run: ServingRun, response: Response | undefined, warnings: readonly string[]): Answered {
  return {
    kind: 'answered',
    response,
    warnings,
    mountType: mountTypeOf(run, response),
    auth: response?.auth,
    events: eventsOf(run, response),
  };
}

/** As in Vault, paths that need no token and wrapping tokens name no type; what is unwrapped names its own mount's. */
function mountTypeOf({ path, route }: ServingRun, response: Response | undefined): string {
  if (path.login || response?.wrapInfo) return '';
  // Nor does Vault name the mount where a handler chooses the status, as for a deleted version of a secret.
  if ((response?.status ?? 200) !== 200) return '';
  return response?.mountType ?? (path.unauthenticated ? '' : route.mount.entry.type);
}

/** The answer, or what stands for it where the client asked for that. */
export async function wrapIfAsked(
  run: ServingRun,
  transaction: Transaction,
  response: Response,
  warnings: readonly string[],
): Promise<Answered> {
  const wrapTtl = run.request.wrapTtlSeconds;
  if (wrapTtl === undefined || !isWrappable(run, response)) return answer(run, response, warnings);
  // What is unwrapped comes in the envelope.
  const { bare, ...enveloped } = response;
  void bare;
  setWriter(transaction, writerFor(run));
  const wrapInfo = await run.services.wrapping.wrap(
    transaction,
    { ...enveloped, warnings, mountType: mountTypeOf(run, response) },
    // No policy has granted the token anything in the request's namespace.
    run.token && !run.decision ? { ...run.request, namespace: run.token.namespace } : run.request,
    wrapTtl,
    response.auth?.accessor ?? response.wrappedAccessor,
  );
  return { ...answer(run, { wrapInfo }, []), events: eventsOf(run, { wrapInfo }, response) };
}

/**
 * The same for an answer that was made after the commit, in a transaction of its own. Where that fails, an answer that
 * must not be lost (`answerDespiteAuditFailure`: new key shares) is given in clear, and says so.
 */
export async function wrapLate(
  run: ServingRun,
  response: Response | undefined,
  warnings: readonly string[],
): Promise<Answered> {
  if (!response || run.request.wrapTtlSeconds === undefined || !isWrappable(run, response))
    return answer(run, response, warnings);
  try {
    const wrapped = await run.services.transactor.run((transaction) =>
      wrapIfAsked(run, transaction, response, warnings),
    );
    // The warnings are wrapped, but their codes tell the caller whether the work is done.
    return response.details ? { ...wrapped, details: response.details } : wrapped;
  } catch (error) {
    if (!run.path.answerDespiteAuditFailure) throw error;
    return answer(run, response, [...warnings, NOT_WRAPPED]);
  }
}

const NOT_WRAPPED = 'The response could not be wrapped. It cannot be produced again, so it is returned unwrapped.';

/**
 * Only for who is known by a token or a login: what others get is public, and a stranger could have tokens stored
 * without end. A wrapping token is proof of nothing. The status does not count: a batch with one bad item is a 400
 * that holds the results of the others. Refusals are thrown, and never come here.
 */
function isWrappable({ path, token }: ServingRun, { data, auth }: Response): boolean {
  if (path.neverWrapped) return false;
  return auth !== undefined || (data !== undefined && token !== undefined && !token.wrapping);
}

/** The wrapping token of a request that unwraps the older way, as Spring Vault can: by reading `cubbyhole/response`. */
export const unwrapsByCubbyhole = ({ token, request, isLastUse }: ServingRun): TokenEntry | undefined =>
  token?.wrapping && isLastUse && request.operation === 'read' && request.path === 'cubbyhole/response'
    ? token
    : undefined;

/** The wrapped response as JSON text, which is how Vault stores it there. The read has spent the token. */
export async function cubbyholeResponse(
  run: ServingRun,
  transaction: Transaction,
  token: TokenEntry,
): Promise<Response | undefined> {
  const wrapped = await run.services.wrapping.responseOf(transaction, token);
  if (!wrapped) return undefined;
  run.unwrapped = wrapped;
  await auditIn(run, token.namespace.path, true);
  return {
    data: { response: JSON.stringify(envelope(run.request, answer(run, wrapped, wrapped.warnings ?? []))) },
    warnings: ['cubbyhole/response is deprecated: use sys/wrapping/unwrap'],
  };
}
