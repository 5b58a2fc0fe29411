import { RequestError } from '@coffer/sdk';
import type { LoginAuth, Response } from '@coffer/sdk';
import type { LeaseRequest, LoginOutcome } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { codesOfHeader } from '@coffer/core-mfa';
import { stillServes } from '@coffer/core-mounts';
import type { Answered } from '../outcome.ts';
import type { ServingRun } from '../run.ts';
import { rejectIgnoredLifetimes } from '../stages/ignored-limits.ts';
import { limitFoundRole } from '../stages/rate-limit.stage.ts';
import { reauthorize } from '../stages/reauthorize.ts';
import { refuseLeaseOfLastUse } from '../stages/use.stage.ts';
import { answer, wrapIfAsked } from '../stages/wrap.stage.ts';

/** Creates the token, lease and wrapping that a response asks for. */
export async function completeResponse(
  run: ServingRun,
  transaction: Transaction,
  response: Response,
  warnings: string[],
): Promise<Answered> {
  let complete: Response = response;
  if (response.login) {
    const { auth, demand } = await logIn(run, transaction, response.login, warnings);
    // It says nothing that is worth wrapping. The token will be wrapped, if its request asks for that.
    if (demand) return { ...answer(run, undefined, warnings), demand };
    const { login: _, ...rest } = response;
    void _;
    complete = { ...rest, auth };
  } else if (response.secret) complete = await lease(run, transaction, response, warnings);
  // Another answer takes the place of this one.
  if (complete.afterCommit) return answer(run, complete, warnings);
  return wrapIfAsked(run, transaction, complete, warnings);
}

async function logIn(
  run: ServingRun,
  transaction: Transaction,
  login: LoginAuth,
  warnings: string[],
): Promise<LoginOutcome> {
  const { services } = run;
  const { mount } = run.route;
  if (await run.loginAttempt?.isLocked(transaction)) throw new RequestError('permission-denied');
  if (!run.path.login) throw new RequestError('internal', 'a path that is no login answered with one');
  // Removing a method revokes its tokens. It waits for logins, but not for ever, and would pass by what is written
  // later.
  if (!(await stillServes(transaction, mount.entry)))
    throw new RequestError('no-route', `no handler for route "${run.request.path}". route entry not found.`);
  const { accessor, path, namespace } = mount.entry;
  const { id: requestId, path: requestPath, connection, headers } = run.request;
  const codes = codesOfHeader(headers['x-vault-mfa']);
  if (login.role !== undefined) await limitFoundRole(run, login.role);
  const role = await services.quotas.roleForLease(run, login.role);
  const outcome = await services.tokens.login(
    transaction,
    login,
    { accessor, path, namespace },
    {
      path: requestPath,
      remoteAddress: connection.remoteAddress,
      requestId,
      ...(codes ? { shown: { codes, request: run.request, sentMs: run.nowMs } } : {}),
      ...(role === undefined ? {} : { role }),
    },
  );
  await rejectIgnoredLifetimes(run, transaction, login.parameters);
  // Before the commit, which others of the name need not wait for.
  run.loginAttempt?.succeeded();
  services.usage.recorder.loggedIn(mount, login);
  warnings.push(...outcome.warnings);
  run.auth = 'auth' in outcome ? outcome.auth : undefined;
  return outcome;
}

/**
 * Disabling an entity revokes the leases that exist by then. Reading it here makes a later lease's transaction fail.
 *
 * @throws RequestError `permission-denied`
 */
async function refuseBarredHolder({ token, services }: ServingRun, transaction: Transaction): Promise<void> {
  if (!token) return;
  for (const id of [token.entityId, token.actorId, ...(token.ancestorEntityIds ?? [])])
    if (id && (await services.identity.isBarred(id, transaction))) throw new RequestError('permission-denied');
}

/**
 * Authorizes the request again before its lease is written. Creating a credential takes time, and a command that
 * removes the right meanwhile revokes only the leases that exist by then.
 *
 * @throws RequestError as `Authorizer.authorize`
 */
async function authorizeLease(run: ServingRun, transaction: Transaction): Promise<LeaseRequest | undefined> {
  if (!run.decision) return undefined;
  const { decision } = await reauthorize(run, transaction);
  const { operation, request, verifiedMfa, authorizations } = run;
  return {
    operation,
    remoteAddress: request.connection.remoteAddress,
    policies: decision.grantingPolicies.map(({ name }) => name),
    ...(verifiedMfa.length > 0 && { verifiedMfa }),
    ...(authorizations && { wasApproved: true }),
  };
}

async function lease(
  run: ServingRun,
  transaction: Transaction,
  response: Response,
  warnings: string[],
): Promise<Response> {
  const { route, token, services } = run;
  if (!response.secret) return response;
  refuseLeaseOfLastUse(run);
  await refuseBarredHolder(run, transaction);
  const request = await authorizeLease(run, transaction);
  const registered = await services.leases.registerSecret(transaction, response.secret, {
    namespace: run.request.namespace,
    mountAccessor: route.mount.entry.accessor,
    path: run.request.path,
    // Nothing is stored of a batch token: its parent's end revokes its leases.
    saltedTokenId: (token?.type === 'batch' ? token.parent : token?.saltedId) ?? '',
    data: response.data ?? {},
    tokenExpiresMs: token?.expiresMs ?? 0,
    ...(token ? { tokenType: token.type } : {}),
    ...(token?.temporaryGroupId && { isTemporaryAccess: true }),
    token,
    request,
    hasCreatedNothing: !run.effects.hasStarted,
    ...(run.leaseFromMs === undefined ? {} : { issuedMs: run.leaseFromMs }),
  });
  warnings.push(...registered.warnings);
  const { secret: _, ...rest } = response;
  void _;
  return {
    ...rest,
    lease: { id: registered.leaseId, durationSeconds: registered.ttlSeconds, renewable: registered.renewable },
  };
}
