import { whenOver, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Caller, LoginAuth, OffLoopWork, Operation, Request, Response } from '@coffer/sdk';
import type { CoreRequestContext, LiveMount, LoginOutcome, TokenEntry } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { MountView, askEngine, headersFor, withAllowedHeaders } from '@coffer/core-api';
import { codesOfHeader } from '@coffer/core-mfa';
import { stillServes } from '@coffer/core-mounts';
import { confirmLead, leadShown, refuseOtherReign } from '../assumed-lead.ts';
import type { Answered } from '../outcome.ts';
import type { CoreServices } from '../node-status.ts';
import { endingOutside, leaseTerms, outside } from '../outside.ts';
import type { Run } from '../run.ts';
import { auditAccesses } from './audit.stage.ts';
import { cubbyholeResponse, unwrapsByCubbyhole } from './cubbyhole-unwrap.ts';
import { leadToReason } from './explained-refusal.ts';
import { noteKept } from './home.ts';
import { refuseGone } from './namespace.stage.ts';
import { hasEnded, judgeRead, judgeToken, permitted } from './judged-writes.ts';
import { limitFoundRole } from './part.stage.ts';
import { reauthorize } from './reauthorize.ts';
import { keepAnswer } from './recall.stage.ts';
import { untilStarted } from './start.stage.ts';
import { refuseLeaseOfLastUse } from './use.stage.ts';
import { refuseOtherWrite } from './which-write.ts';
import { answer, wrapIfAsked, wrapLate } from './wrap.stage.ts';
import { WorkDone } from '../work-done.ts';

/** What a handler sees of this run, on a transaction. */
export function contextFor(run: Run, transaction: Transaction, warnings: string[]): CoreRequestContext | undefined {
  const { route, token, acl } = run;
  if (!route) return undefined;
  const { mount } = route;
  return {
    request: requestFor(run, mount),
    operation: run.operation,
    view: new MountView(transaction, mount.storagePrefix),
    relativePath: route.relativePath,
    nowMs: run.nowMs,
    warn: (text) => void warnings.push(text),
    offLoop: (work, ...args) => offLoop(run, work, args),
    outside: (intent, work) => outside(run, intent, work),
    leaseTerms: (terms) => leaseTerms(run, terms),
    validUntil: () => undefined,
    account: run.loginAttempt?.account,
    transaction,
    mount,
    token,
    caller: token && callerOf(run, token, mount),
    acl,
    reauthorize: () => (run.services ? reauthorize(run, run.services) : Promise.reject(new RequestError('sealed'))),
    release: (held) => {
      run.released = held;
    },
    auditAccesses: (accesses) => auditAccesses(run, accesses),
    leadToReason: () => {
      leadToReason(run);
    },
  };
}

function offLoop<A extends readonly unknown[], T>(run: Run, work: OffLoopWork<A, T>, args: A): Promise<T> {
  const { services, request, token } = run;
  if (!services) return Promise.reject(new RequestError('sealed'));
  run.workDone ??= new WorkDone();
  const { connection, signal } = request;
  const client = { connection, signal, hasToken: token !== undefined };
  return run.workDone.run(services.offLoop, client, work, args);
}

/** An engine sees no client token, and only those headers that are for it. */
function requestFor({ request, path }: Run, mount: LiveMount): Request {
  if (mount.builtIn?.seesToken) return request;
  // Copied whole and then changed: to leave members out of a copy takes V8 many times as long.
  const seen: { -readonly [Member in keyof Request]: Request[Member] } = { ...request };
  seen.token = undefined;
  if (seen.slot) seen.slot = undefined;
  seen.headers = headersFor(request, mount, path);
  return seen;
}

function callerOf({ services, acl, request }: Run, token: TokenEntry, mount: LiveMount): Caller {
  return {
    accessor: token.accessor,
    displayName: token.displayName,
    entityId: token.entityId,
    entity: () => services?.identity.entityOf(token),
    actsForAnother: token.limits?.some(({ entityId }) => entityId !== token.entityId) ?? false,
    isDenied: (path, operation) => acl?.denies(request.namespace, mount.prefix + path, operation) ?? true,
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
export function serve(run: Run, services: CoreServices): MaybePromise<Answered> {
  const mount = run.route?.mount;
  if (mount?.starting) return untilStarted(mount, run.request, services).then(() => serveWithin(run, services));
  return serveWithin(run, services);
}

/** The mount knows of the request until all is written: it is not taken away or changed before. */
function serveWithin(run: Run, services: CoreServices): MaybePromise<Answered> {
  const gate = run.route?.mount.gate;
  if (!gate) return serveNow(run, services);
  run.pass = gate.enter();
  return whenOver(
    () => serveNow(run, services),
    () => gate.leave(),
  );
}

function serveNow(run: Run, services: CoreServices): MaybePromise<Answered> {
  const { decision } = run;
  run.serving = true;
  let done: Answered | undefined;
  let writes = false;
  const answerIn = (transaction: Transaction): MaybePromise<Answered> => {
    run.outside?.beginRun();
    // Another run of the same transaction may have refused the write.
    if (decision) run.decision = decision;
    const answered = whenReady(refuseGone(run, services, transaction), () =>
      whenReady(judgeToken(run, services, transaction), () => handle(run, services, transaction)),
    );
    return whenReady(answered, (outcome) => {
      if (run.permit?.used && !transaction.dirty) done = outcome;
      keepAnswer(run, transaction, outcome);
      writes = transaction.dirty;
      return outcome;
    });
  };
  const transact = (transaction: Transaction): MaybePromise<Answered> => {
    refuseOtherReign(run, transaction);
    writes = false;
    const former = done;
    if (!former) return answerIn(transaction);
    // A request may end its own token, as `revoke-self` does: its work is done then, and nothing is left to be written.
    return whenReady(hasEnded(run, services, transaction), (ended) => (ended ? former : answerIn(transaction)));
  };
  const committed = (outcome: Answered): MaybePromise<Answered> => {
    run.permit?.use();
    if (writes) leadShown(run);
    return whenReady(confirmLead(run), () => afterwards(run, services, outcome));
  };
  return endingOutside(run, () => services.transactor.attempt(transact), committed);
}

/** What the handler left to do once its batch was committed. Its answer takes the same way as others. */
function afterwards(run: Run, services: CoreServices, outcome: Answered): MaybePromise<Answered> {
  const work = outcome.response?.afterCommit;
  if (!work) return outcome;
  run.afterCommit = true;
  const { route } = run;
  const done = route ? permitted(run, () => askEngine(route.mount, work)) : work();
  const lease = outcome.response?.lease;
  return whenReady(done, (response) => {
    const warnings = [...outcome.warnings, ...(response?.warnings ?? [])];
    return wrapLate(run, services, response && lease ? { ...response, lease } : response, warnings);
  });
}

const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch']);

function handle(run: Run, services: CoreServices, transaction: Transaction): MaybePromise<Answered> {
  const { route, declared, fields } = run;
  const warnings: string[] = [];
  const context = contextFor(run, transaction, warnings);
  if (!route || !declared || !fields || !context) throw new RequestError('unsupported-path');
  const judged = refuseOtherWrite(run, context);
  const unwrapping = unwrapsByCubbyhole(run);
  const handled = whenReady(judged, () =>
    unwrapping
      ? cubbyholeResponse(run, services, transaction, unwrapping)
      : askEngine(route.mount, () => permitted(run, () => declared.handler(route.mount.engine, fields, context))),
  );
  const allowed = (answered: Response | undefined): MaybePromise<Response | undefined> =>
    whenReady(judgeRead(run, services, transaction, answered), () => answered);
  return whenReady(whenReady(handled, allowed), (answered) => {
    noteKept(run, services, transaction);
    const response = withAllowedHeaders(route.mount, answered, run.path);
    // On the active node a change waits for those who are within.
    if (transaction.epoch === undefined && run.pass !== undefined) route.mount.gate?.confirm(run.pass);
    run.outside?.settle(context.view);
    if (response?.warnings) warnings.push(...response.warnings);
    if (response || (run.dropsInput && WRITES.has(run.request.operation))) warnings.unshift(...run.warnings);
    const plain = !response || (!response.login && !response.secret && run.request.wrapTtlSeconds === undefined);
    if (plain) return answer(run, response, warnings);
    return finish(run, services, transaction, response, warnings);
  });
}

/** Token, lease and wrapping of an answer that asks for them. */
async function finish(
  run: Run,
  services: CoreServices,
  transaction: Transaction,
  response: Response,
  warnings: string[],
): Promise<Answered> {
  let complete: Response = response;
  if (response.login) {
    const { auth, demand } = await logIn(run, services, transaction, response.login, warnings);
    // It says nothing that is worth wrapping. The token will be wrapped, if its request asks for that.
    if (demand) return { ...answer(run, undefined, warnings), demand };
    const { login: _, ...rest } = response;
    void _;
    complete = { ...rest, auth };
  } else if (response.secret) complete = await lease(run, services, transaction, response, warnings);
  // Another answer takes the place of this one.
  if (complete.afterCommit) return answer(run, complete, warnings);
  return wrapIfAsked(run, services, transaction, complete, warnings);
}

async function logIn(
  run: Run,
  services: CoreServices,
  transaction: Transaction,
  login: LoginAuth,
  warnings: string[],
): Promise<LoginOutcome> {
  const mount = run.route?.mount;
  if (await run.loginAttempt?.isLocked(transaction)) throw new RequestError('permission-denied');
  if (!mount || !run.path?.login) throw new RequestError('internal', 'a path that is no login answered with one');
  // Removing a method revokes its tokens. It waits for logins, but not for ever, and would pass by what is written
  // later.
  if (!(await stillServes(transaction, mount.entry)))
    throw new RequestError('no-route', `no handler for route "${run.request.path}". route entry not found.`);
  const { accessor, path, namespace } = mount.entry;
  const { id: requestId, path: requestPath, connection, headers } = run.request;
  const codes = codesOfHeader(headers['x-vault-mfa']);
  if (login.role !== undefined) await limitFoundRole(run, services, login.role);
  const role = await services.quotas.roleForLease(run, login.role);
  const outcome = await services.tokens.login(
    transaction,
    login,
    { accessor, path, namespace },
    {
      path: requestPath,
      remoteAddress: connection.remoteAddress,
      requestId,
      ...(codes ? { shown: { codes } } : {}),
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
  run: Run,
  services: CoreServices,
  transaction: Transaction,
  response: Response,
  warnings: string[],
): Promise<Response> {
  const { route, token } = run;
  if (!route || !response.secret) return response;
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
