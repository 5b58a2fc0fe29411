import { RequestError } from '@coffer/sdk';
import type { Caller, LoginAuth, OffLoopWork, Operation, Request, Response } from '@coffer/sdk';
import type { CoreRequestContext, LiveMount, LoginOutcome, TokenEntry } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { MustWait, isRestricted, setWriter, isDenied } from '@coffer/core-authorizer';
import { askEngine, headersFor, withAllowedHeaders } from '@coffer/core-engine-host';
import { MountView, sudoMovesCredentials } from '@coffer/core-records';
import { codesOfHeader } from '@coffer/core-mfa';
import { stillServes } from '@coffer/core-mounts';
import { MountVisit } from '../mount-visit.ts';
import { confirmLead, leadShown, refuseOtherReign } from '../assumed-lead.ts';
import type { Answered } from '../outcome.ts';
import { leaseTerms, outside } from '../outside.ts';
import { isServing } from '../run.ts';
import type { AtLeast, RoutedRun, ServingRun } from '../run.ts';
import { auditAccesses } from './audit.stage.ts';
import { leadToReason } from './explained-refusal.ts';
import { noteKept } from './home.ts';
import { refuseGone } from './namespace.stage.ts';
import { isTokenInvalid, permitted, reauthorize, revalidateRead, revalidateWrite } from './reauthorize.ts';
import { limitFoundRole } from './rate-limit.stage.ts';
import { keepAnswer, noteBegun } from './recall.stage.ts';
import { untilStarted } from './start.stage.ts';
import { refuseLeaseOfLastUse } from './use.stage.ts';
import { refuseOtherWrite } from './which-write.ts';
import { answer, cubbyholeResponse, unwrapsByCubbyhole, wrapIfAsked, wrapLate } from './wrap.stage.ts';
import { WorkDone } from '../work-done.ts';
import { writerFor } from '../writer-for.ts';

/** What a handler sees of this run, on a transaction. */
export function contextFor(run: AtLeast<RoutedRun>, transaction: Transaction, warnings: string[]): CoreRequestContext {
  const { route, token, acl } = run;
  const { mount } = route;
  return {
    request: requestFor(run, mount),
    operation: run.operation,
    view: new MountView(transaction, mount.storagePrefix),
    relativePath: route.relativePath,
    nowMs: run.nowMs,
    isLegacy: run.services.isLegacy,
    warn: (text) => void warnings.push(text),
    mayMoveCredentials: () => mayMoveCredentials(run, transaction),
    offLoop: (work, ...args) => offLoop(run, work, args),
    outside: (intent, work) =>
      isServing(run)
        ? outside(run, intent, work)
        : Promise.reject(new RequestError('internal', 'only handlers do something outside')),
    leaseTerms: (terms) => leaseTerms(run, terms),
    validUntil: () => undefined,
    account: run.loginAttempt?.account,
    transaction,
    mount,
    token,
    caller: token && callerOf(run, token, mount),
    acl,
    hasMfaHeader: run.request.headers['x-vault-mfa'] !== undefined,
    reauthorize: () => reauthorize(run),
    confirmWrite: () => refuseOtherWrite(run, contextFor(run, transaction, warnings)),
    confirmLeadership: () => confirmLead(run),
    release: (held) => {
      run.released = held;
    },
    wrapResponse: (ttlSeconds) => {
      run.request = { ...run.request, wrapTtlSeconds: Math.min(ttlSeconds, run.request.wrapTtlSeconds ?? ttlSeconds) };
    },
    subrequest: run.subrequest,
    declareEffect: run.declareEffect,
    auditAccesses: (accesses) => auditAccesses(run, accesses),
    leadToReason: () => {
      leadToReason(run);
    },
  };
}

async function mayMoveCredentials({ decision }: AtLeast<RoutedRun>, transaction: Transaction): Promise<boolean> {
  if (!decision) return false;
  return decision.root || (decision.sudo && (await sudoMovesCredentials(transaction)));
}

function offLoop<A extends readonly unknown[], T>(
  run: AtLeast<RoutedRun>,
  work: OffLoopWork<A, T>,
  args: A,
): Promise<T> {
  const { services, request, token } = run;
  run.workDone ??= new WorkDone();
  const { connection, signal } = request;
  const client = { connection, signal, hasToken: token !== undefined };
  return run.workDone.run(services.offLoop, client, work, args);
}

/** An engine sees no client token, and only those headers that are for it. */
function requestFor(run: AtLeast<RoutedRun>, mount: LiveMount): Request {
  const { request, path } = run;
  if (mount.builtIn?.seesToken) return request;
  if (run.engineRequest?.of === request) return run.engineRequest.seen;
  // Copied whole and then changed: to leave members out of a copy takes V8 many times as long.
  const seen: { -readonly [Member in keyof Request]: Request[Member] } = { ...request };
  seen.token = undefined;
  if (seen.slot) seen.slot = undefined;
  seen.headers = headersFor(request, mount, path);
  run.engineRequest = { of: request, seen };
  return seen;
}

function callerOf({ services, acl, request, verifiedMfa }: RoutedRun, token: TokenEntry, mount: LiveMount): Caller {
  return {
    accessor: token.accessor,
    displayName: token.displayName,
    entityId: token.entityId,
    entity: () => services.identity.entityOf(token),
    actsForAnother: token.limits?.some(({ entityId }) => entityId !== token.entityId) ?? false,
    isDenied: (path, operation) => !acl || isDenied(acl, request, mount.prefix + path, operation, verifiedMfa),
    isRestricted: (path, operation) => !acl || isRestricted(acl, request, mount.prefix + path, operation, verifiedMfa),
    policies: token.policies,
    metadata: token.metadata ?? {},
    tokenType: token.type,
    // That is a secret-keyed hash already.
    saltedTokenId: mount.builtIn?.ownedByTokens ? token.saltedId : token.accessor,
    numUses: token.numUses,
    orphan: token.parent === '',
  };
}

/**
 * Runs the handler and all that its answer creates in one transaction: login token, lease, wrapping. A crash leaves all
 * or nothing; a conflict runs it again. A mount that is starting is waited for.
 *
 * @throws RequestError as the handler, and as `untilStarted`; StorageError `not-active` where the mount is changed
 * meanwhile
 */
export async function serve(run: ServingRun): Promise<Answered> {
  const { mount } = run.route;
  if (mount.starting) await untilStarted(mount, run.request, run.services);
  // The mount knows of the request until all is written: it is not taken away or changed before.
  const visit = new MountVisit(mount.gate);
  try {
    if (mount.entry.external) await noteBegun(run);
    const { outcome, hasWritten } = await commit(run, visit);
    run.isCommitted = true;
    run.permit?.use();
    if (hasWritten) leadShown(run);
    if (run.assumedLead) await confirmLead(run);
    const work = outcome.response?.afterCommit;
    return work ? await afterCommit(run, outcome, work) : outcome;
  } finally {
    if (run.permit) run.permit.writer = undefined;
    visit.leave();
  }
}

interface Committed {
  readonly outcome: Answered;
  readonly hasWritten: boolean;
}

/** The handler's transaction. External effects that it did not commit are undone. */
async function commit(run: ServingRun, visit: MountVisit): Promise<Committed> {
  const { decision } = run;
  let done: Answered | undefined;
  const attempt = async (transaction: Transaction): Promise<Committed> => {
    refuseOtherReign(run, transaction);
    // A request may end its own token, as `revoke-self` does: its work is done then, and nothing is left to be written.
    if (done && (await isTokenInvalid(run, transaction))) return { outcome: done, hasWritten: false };
    run.outside?.beginRun();
    // An earlier attempt may have denied the write.
    run.decision = decision;
    await refuseGone(run, transaction);
    await revalidateWrite(run, transaction);
    const outcome = await handle(run, transaction, visit.pass);
    if (run.permit?.used && !transaction.dirty) done = outcome;
    keepAnswer(run, transaction, outcome);
    if (transaction.dirty) setWriter(transaction, writerFor(run));
    return { outcome, hasWritten: transaction.dirty };
  };
  let committed: Committed | undefined;
  try {
    while (!committed) {
      try {
        committed = await run.services.transactor.run(attempt);
      } catch (error) {
        if (!(error instanceof MustWait)) throw error;
        // The credentials were right, and other logins of the name need not wait with this one.
        run.loginAttempt?.succeeded();
        await visit.awayFor(error.wait);
      }
    }
    return committed;
  } finally {
    run.outside?.end(committed !== undefined);
  }
}

/** What the handler left to do once its batch was committed. Its response is wrapped as others are. */
async function afterCommit(
  run: ServingRun,
  outcome: Answered,
  work: NonNullable<Response['afterCommit']>,
): Promise<Answered> {
  run.afterCommit = true;
  const response = await permitted(run, () => askEngine(run.route.mount, work));
  const lease = outcome.response?.lease;
  const warnings = [...outcome.warnings, ...(response?.warnings ?? [])];
  return wrapLate(run, response && lease ? { ...response, lease } : response, warnings);
}

const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch']);

async function handle(run: ServingRun, transaction: Transaction, pass: number | undefined): Promise<Answered> {
  const { declared, fields } = run;
  const { mount } = run.route;
  const warnings: string[] = [];
  const context = contextFor(run, transaction, warnings);
  await refuseOtherWrite(run, context);
  const unwrapping = unwrapsByCubbyhole(run);
  const handled = unwrapping
    ? await cubbyholeResponse(run, transaction, unwrapping)
    : await askEngine(mount, () => permitted(run, () => declared.handler(mount.engine, fields, context)));
  await revalidateRead(run, transaction, handled);
  noteKept(run, transaction);
  const response = withAllowedHeaders(mount, handled, run.path);
  // On the active node a change waits for those who are within.
  if (transaction.epoch === undefined && pass !== undefined) mount.gate?.confirm(pass);
  run.outside?.settle(context.view);
  if (response?.warnings) warnings.push(...response.warnings);
  if (response || (run.dropsInput && WRITES.has(run.request.operation))) warnings.unshift(...run.warnings);
  const isPlain = !response || (!response.login && !response.secret && run.request.wrapTtlSeconds === undefined);
  return isPlain ? answer(run, response, warnings) : finish(run, transaction, response, warnings);
}

/** Token, lease and wrapping of an answer that asks for them. */
async function finish(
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
  // Before the commit, which others of the name need not wait for.
  run.loginAttempt?.succeeded();
  warnings.push(...outcome.warnings);
  run.auth = 'auth' in outcome ? outcome.auth : undefined;
  return outcome;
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
  const registered = await services.leases.registerSecret(transaction, response.secret, {
    namespace: run.request.namespace,
    mountAccessor: route.mount.entry.accessor,
    path: run.request.path,
    // Nothing is stored of a batch token: its parent's end revokes its leases.
    saltedTokenId: (token?.type === 'batch' ? token.parent : token?.saltedId) ?? '',
    data: response.data ?? {},
    tokenExpiresMs: token?.expiresMs ?? 0,
    ...(token ? { tokenType: token.type } : {}),
    ...(token?.keyVersion === undefined ? {} : { batchToken: token }),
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
