import { AssertionFailure, Secret, onceForEach } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { RequestError, withoutFinalNewline } from '@coffer/sdk';
import type { EngineType, ErrorCode, PathDeclaration, Request } from '@coffer/sdk';
import type { AuditEvent, AuditedNames, IndirectAccess } from '@coffer/core-api';
import { isWithin } from '@coffer/core-router';
import { classify, timeUnknown } from '../classify-error.ts';
import type { CoreServices } from '../node-status.ts';
import type { Answered, Outcome } from '../outcome.ts';
import { isRetryable } from '../retryable.ts';
import type { AtLeast, CallerRun, UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { spendUseOfRefused } from './use.stage.ts';

/** Audit entries show as much as is known when the request ends. */
type AuditedRun = AtLeast<UnsealedRun>;

const NO_NAMES: ReadonlySet<string> = new Set();

/**
 * What any path of the type declares secret: a role's secret id is one also where a path only answers with it. It is
 * hashed, whatever the mount is tuned to.
 */
const secretNamesOf = onceForEach((type: EngineType): ReadonlySet<string> => {
  const fields = type.paths.flatMap((path) => Object.entries(path.fields)).filter(([, { secret }]) => secret);
  return new Set(fields.flatMap(([name, { aliases = [] }]) => [name, ...aliases]));
});

const loginFieldsOf = onceForEach(({ paths }: EngineType): readonly string[] =>
  paths.flatMap(({ issues }) => (typeof issues === 'object' ? (issues.loginField ?? []) : [])),
);

const oneLineFieldsOf = onceForEach(({ fields }: PathDeclaration<unknown>): readonly string[] =>
  Object.entries(fields).flatMap(([name, { oneLine, aliases = [] }]) => (oneLine ? [name, ...aliases] : [])),
);

function withTrimmed(request: Request, names: readonly string[], trim: (text: string) => string): Request {
  let { data } = request;
  for (const name of names) {
    const sent = data[name];
    if (typeof sent === 'string' && sent !== trim(sent)) data = { ...data, [name]: trim(sent) };
  }
  return data === request.data ? request : { ...request, data };
}

/**
 * Handlers ignore the final newline of a token, a key or an ID, and a login ignores whitespace around an issued secret.
 * Neither must give the value another HMAC in the log, or a search for it would miss the request.
 */
function auditedRequest({ request, path, route }: AuditedRun): Request {
  if (!path || !route) return request;
  const audited = withTrimmed(request, oneLineFieldsOf(path), withoutFinalNewline);
  return path.login ? withTrimmed(audited, loginFieldsOf(route.mount.type), (text) => text.trim()) : audited;
}

const NO_FIELDS: AuditedNames = { declared: [], arbitrary: false };
const NO_KEYS: readonly string[] = [];

const requestNamesOf = onceForEach(({ fields, arbitraryFields = false }: PathDeclaration<unknown>): AuditedNames => ({
  declared: Object.keys(fields),
  arbitrary: arbitraryFields,
}));

const joined = (some = NO_KEYS, more = NO_KEYS): readonly string[] => (more.length === 0 ? some : [...some, ...more]);

/** Every member is named, so that all events have one form: V8 makes and reads those many times faster. */
function eventOf(run: AuditedRun, atMs: number, answered?: Answered, error?: RequestError): AuditEvent {
  const { path, route } = run;
  const tuning = route?.mount.entry.tuning;
  return {
    request: auditedRequest(run),
    operation: run.operation,
    mount: route?.mount.entry,
    isBuiltIn: route?.mount.builtIn !== undefined,
    needsNoToken: path?.unauthenticated === true,
    token: run.token ?? run.shownToken,
    identityPolicies: run.principal?.entity.policies ?? run.identityPolicies,
    decision: run.decision,
    publicRequestKeys: joined(path?.auditPublicFields, tuning?.auditNonHmacRequestKeys),
    publicResponseKeys:
      path?.secretAnswer || run.token?.wrapping ? NO_KEYS : (tuning?.auditNonHmacResponseKeys ?? NO_KEYS),
    secretNames: route ? secretNamesOf(route.mount.type) : NO_NAMES,
    requestNames: path ? requestNamesOf(path) : NO_FIELDS,
    // By its hash the codes that are shown for the login can be found.
    response: answered?.demand ? { data: { mfa_request_id: answered.demand.requestId } } : answered?.response,
    warnings: answered?.warnings,
    auth: answered?.auth,
    login: answered && run.auth,
    error: error && textOf(error),
    atMs,
    notes: (run.auditNotes ??= []),
    events: error ? (error.status >= 500 ? ['server-error'] : []) : answered?.events,
    approval: run.authorizations?.length ? run.held : undefined,
    originNamespaceId: undefined,
  };
}

/** Vault's handlers have no answer for these, nor for failures of the server. */
const UNANSWERED: ReadonlySet<ErrorCode> = new Set(['unsupported-path', 'unsupported-operation', 'not-found']);

/** As in Vault, the reason is the data of the answer, too. No tuning shows it: it may repeat what a client sent. */
function eventOfFailure(run: AuditedRun, atMs: number, error: RequestError): AuditEvent {
  const event = eventOf(run, atMs, undefined, error);
  if (error.status >= 500 || UNANSWERED.has(error.code)) return event;
  return { ...event, publicResponseKeys: NO_KEYS, response: { data: { error: event.error } } };
}

/**
 * Whether devices write the request down. What every node tells anybody, sealed or not (health, seal, init), is not
 * recorded, as in Vault: strangers would fill the disk with it, and it must answer when no device works.
 */
export function isRecorded(run: AuditedRun, services: CoreServices | undefined): services is CoreServices {
  return services?.audit.enabled === true && !(run.path?.whileSealed && run.path.unauthenticated);
}

/** No device writes it: the request is not served. @throws RequestError `audit-failed` */
export async function auditRequest(run: AuditedRun, error?: RequestError): Promise<void> {
  if (!isRecorded(run, run.services)) return;
  await written(run.services.audit.request(eventOf(run, run.nowMs, undefined, error)));
}

/** @param atMs when the request was over, since 1970 @throws RequestError `audit-failed` */
export async function auditResponse(
  run: AuditedRun,
  services: CoreServices | undefined,
  outcome: Outcome,
  atMs: number,
): Promise<void> {
  if (!isRecorded(run, services) || outcome.kind === 'relayed') return;
  const event = outcome.kind === 'failed' ? eventOfFailure(run, atMs, outcome.error) : eventOf(run, atMs, outcome);
  const derived = derivedEntries.get(run);
  if (derived) await writeDerived([...derived.values()], event, (each) => services.audit.response(each));
  await written(services.audit.response(event));
}

/** How a further entry of a request differs from its own, whose ID it shares. */
type Derive = (whole: AuditEvent) => Partial<AuditEvent>;

/** Those whose request entries are written. */
const derivedEntries = new WeakMap<AuditedRun, ReadonlyMap<string, Derive>>();
/** Devices reject entries while too many wait. */
const DERIVED_AT_ONCE = 250;

/** See `CoreRequestContext.auditAccesses`. */
export function auditAccesses(run: AuditedRun, accesses: readonly IndirectAccess[]): Promise<void> {
  const entries = accesses.map(({ mount, namespace, path, operation }): [string, Derive] => [
    `${operation} ${path}`,
    ({ request, events = [] }) => ({
      request: { ...request, namespace: namespace ?? request.namespace, path, operation, data: {} },
      operation,
      mount: mount.entry,
      isBuiltIn: false,
      response: undefined,
      events: ['indirect', ...events.filter((event) => event !== 'wrapped')],
    }),
  ]);
  return auditDerived(run, entries);
}

/** See `CoreRequestContext.auditIn`. */
export async function auditIn(run: AuditedRun, target: string, withData = false): Promise<void> {
  const { namespaces, mounts, router, audit } = run.services;
  if (!audit.enabled || target === run.request.namespace.path) return;
  const { namespace, path } = await namespaces.resolve('', target);
  if (namespace.id === run.request.namespace.id) return;
  await mounts.awaken(namespace);
  const mount = router.mount(namespace, path) ?? router.mount(namespace, run.request.path);
  const derive: Derive = ({ request, token, response }) => {
    const isOtherTenant = token && !isWithin(namespace, token.namespace) && !isWithin(token.namespace, namespace);
    return {
      request: { ...request, namespace, ...(!withData && { data: {} }), ...(isOtherTenant && { headers: {} }) },
      token: isOtherTenant ? undefined : token,
      ...((isOtherTenant || !withData) && { approval: undefined }),
      mount: mount?.entry,
      isBuiltIn: mount?.builtIn !== undefined,
      response: withData ? response : undefined,
      originNamespaceId: request.namespace.id,
    };
  };
  await auditDerived(run, [[namespace.id, derive]]);
}

/** Writes the request entry of each key once, however often the handler runs. */
async function auditDerived(run: AuditedRun, entries: readonly (readonly [string, Derive])[]): Promise<void> {
  const { services } = run;
  if (!isRecorded(run, services)) return;
  const fresh = new Map(entries.filter(([key]) => !derivedEntries.get(run)?.has(key)));
  await writeDerived([...fresh.values()], eventOf(run, run.nowMs), (each) => services.audit.request(each));
  derivedEntries.set(run, new Map([...(derivedEntries.get(run) ?? []), ...fresh]));
}

async function writeDerived(
  all: readonly Derive[],
  whole: AuditEvent,
  write: (event: AuditEvent) => Promise<void> | void,
): Promise<void> {
  const writeOne = (derive: Derive): Promise<void> =>
    written(write({ ...whole, decision: undefined, warnings: undefined, notes: [], ...derive(whole) }));
  for (let at = 0; at < all.length; at += DERIVED_AT_ONCE)
    await Promise.all(all.slice(at, at + DERIVED_AT_ONCE).map(writeOne));
}

function textOf(error: RequestError): string {
  return error.clientTexts.join('; ') || error.code;
}

function written(entry: Promise<void> | void): Promise<void> {
  return Promise.resolve(entry).catch(failAudit);
}

function failAudit(cause: unknown): never {
  const text = 'no audit device accepted the request (condition: audit-device-failing)';
  throw new RequestError('audit-failed', text, { cause });
}

/**
 * Before anything is done. A path that helps where no device works (`serveDespiteAuditFailure`) is served all the same,
 * and logged.
 *
 * @throws RequestError `audit-failed`
 */
export function auditStart(run: CallerRun, { log }: StageContext): Promise<void> {
  const recorded = auditRequest(run);
  if (!run.path?.serveDespiteAuditFailure) return recorded;
  return recorded.catch((error: unknown) => {
    const { id, path } = run.request;
    log.error('a request was served without an audit entry', {
      requestId: id,
      path,
      accessor: run.token?.accessor,
      error,
    });
  });
}

/**
 * A refused request is recorded, and spends a use of its token like any other.
 *
 * @returns what the client is told
 * @throws RequestError `audit-failed`
 */
export async function auditRejection(run: CallerRun, reason: unknown, { node, clock }: StageContext): Promise<unknown> {
  const { services } = run;
  const hasEnded = reason instanceof RequestError && reason.code === 'invalid-token';
  const error = hasEnded && node.knowsTime?.() === false ? timeUnknown() : reason;
  if (error instanceof RequestError) {
    // In one turn: devices take both by one write, and searches know them as one by their standing together.
    await Promise.all([
      auditRequest(run, error),
      auditResponse(run, services, { kind: 'failed', error }, clock.nowMs()),
    ]);
    await spendUseOfRefused(run);
  }
  return error;
}

/** What came of the request, before its client hears of it. @throws RequestError `audit-failed` */
export function auditOutcome(run: AuditedRun, outcome: Outcome, context: StageContext): Promise<void> {
  const recorded = auditResponse(run, auditorsOf(run, context), outcome, context.clock.nowMs());
  return recorded.catch((error: unknown) => unrecorded(run, outcome, error, context.log));
}

/**
 * A failure costs a use of the token, too: the batch that would have taken it was not written. It is recorded.
 *
 * @returns what the client is told
 * @throws RequestError `audit-failed`
 */
export async function auditFailure(run: CallerRun, error: unknown, context: StageContext): Promise<unknown> {
  if (error instanceof RequestError && error.code !== 'invalid-token') await spendUseOfRefused(run);
  if (error instanceof AssertionFailure) return error;
  try {
    const outcome = { kind: 'failed', error: classify(error) } as const;
    await auditResponse(run, auditorsOf(run, context), outcome, context.clock.nowMs());
  } catch (cause) {
    if (!isRetryable(error)) throw cause;
    // The next try is recorded by itself, and may be on a node whose devices work.
    context.log.warn('failed to audit the end of a request attempt', { requestId: run.request.id, error: cause });
  }
  return error;
}

/** Work after the commit may have put other services in the place of these, or sealed the node. */
function auditorsOf({ afterCommit, services }: AuditedRun, { node }: StageContext): CoreServices | undefined {
  return afterCommit ? node.services() : services;
}

/**
 * What becomes of an answer that no device could record: what the request has made is taken back, a token, a wrapped
 * answer and what is in it, a lease. They would live on unseen (CVE-2026-46405).
 *
 * @throws the failure, unless the path says that its answer must not be lost
 */
async function unrecorded(run: AuditedRun, outcome: Outcome, failure: unknown, log: Log): Promise<void> {
  const fields = { requestId: run.request.id, path: run.request.path };
  // That the device fails was said with the request.
  if (run.path?.serveDespiteAuditFailure) return;
  if (run.path?.answerDespiteAuditFailure) {
    log.error('returned a response without an audit entry, because it cannot be produced again', {
      ...fields,
      error: failure,
    });
    return;
  }
  try {
    if (outcome.kind === 'answered') await takeBack(run, outcome);
  } catch (error) {
    log.error('failed to revoke the credentials of a response that was not delivered', { ...fields, error });
  }
  throw failure;
}

async function takeBack(run: AuditedRun, outcome: Answered): Promise<void> {
  const { auth, response } = outcome;
  const { tokens, leases } = run.services;
  const made = [
    auth && (await tokens.lookup(new Secret(auth.clientToken))),
    // By its accessor: the token may be packed into a JWT.
    response?.wrapInfo && (await tokens.byAccessor(response.wrapInfo.accessor)),
  ];
  for (const entry of made) {
    // A renewal answers with the token that was there before.
    const isNew = entry?.type === 'service' && entry.createdMs >= run.nowMs && entry.lastRenewedMs === 0;
    if (isNew) await tokens.revokeTree(entry.saltedId);
  }
  const wrapped = response?.wrapInfo?.wrappedAccessor;
  const inner = wrapped === undefined ? undefined : await tokens.byAccessor(wrapped);
  if (inner && inner.createdMs >= run.nowMs) await tokens.revokeTree(inner.saltedId);
  const leaseId = response?.lease?.id;
  const lease = leaseId ? await leases.get(run.request.namespace, leaseId) : undefined;
  if (lease && lease.issuedMs >= run.nowMs) await leases.revoke(run.request.namespace, lease.id, { sync: false });
}
