import { isPromise, onceForEach } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { EngineType, ErrorCode, PathDeclaration } from '@coffer/sdk';
import type { AuditEvent, AuditedNames, IndirectAccess } from '@coffer/core-api';
import type { CoreServices } from '../node-status.ts';
import type { Answered, Outcome } from '../outcome.ts';
import type { Run } from '../run.ts';

const NO_NAMES: ReadonlySet<string> = new Set();

/**
 * What any path of the type declares secret: a role's secret id is one also where a path only answers with it. It is
 * hashed, whatever the mount is tuned to.
 */
const secretNamesOf = onceForEach((type: EngineType): ReadonlySet<string> => {
  const fields = type.paths.flatMap((path) => Object.entries(path.fields)).filter(([, { secret }]) => secret);
  return new Set(fields.flatMap(([name, { aliases = [] }]) => [name, ...aliases]));
});

const NO_FIELDS: AuditedNames = { declared: [], arbitrary: false };
const NO_KEYS: readonly string[] = [];

const requestNamesOf = onceForEach(({ fields, arbitraryFields = false }: PathDeclaration<unknown>): AuditedNames => ({
  declared: Object.keys(fields),
  arbitrary: arbitraryFields,
}));

const joined = (some = NO_KEYS, more = NO_KEYS): readonly string[] => (more.length === 0 ? some : [...some, ...more]);

/** Every member is named, so that all events have one form: V8 makes and reads those many times faster. */
function eventOf(run: Run, atMs: number, answered?: Answered, error?: RequestError): AuditEvent {
  const { path, route } = run;
  const tuning = route?.mount.entry.tuning;
  return {
    request: run.request,
    operation: run.operation,
    mount: route?.mount.entry,
    isBuiltIn: route?.mount.builtIn !== undefined,
    needsNoToken: path?.unauthenticated === true,
    token: run.token ?? run.shownToken,
    identityPolicies: run.identityPolicies,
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
  };
}

/** Vault's handlers have no answer for these, nor for failures of the server. */
const UNANSWERED: ReadonlySet<ErrorCode> = new Set(['unsupported-path', 'unsupported-operation', 'not-found']);

/** As in Vault, the reason is the data of the answer, too. No tuning shows it: it may repeat what a client sent. */
function eventOfFailure(run: Run, atMs: number, error: RequestError): AuditEvent {
  const event = eventOf(run, atMs, undefined, error);
  if (error.status >= 500 || UNANSWERED.has(error.code)) return event;
  return { ...event, publicResponseKeys: NO_KEYS, response: { data: { error: event.error } } };
}

/**
 * Whether devices write the request down. What every node tells anybody, sealed or not (health, seal, init), is not
 * recorded, as in Vault: strangers would fill the disk with it, and it must answer when no device works.
 */
export function isRecorded(run: Run, services: CoreServices | undefined): services is CoreServices {
  return services?.audit.enabled === true && !(run.path?.whileSealed && run.path.unauthenticated);
}

/** No device writes it: the request is not served. @throws RequestError `audit-failed` */
export function auditRequest(run: Run, services: CoreServices, error?: RequestError): MaybePromise<void> {
  if (!isRecorded(run, services)) return;
  return guarded(services.audit.request(eventOf(run, run.nowMs, undefined, error)));
}

/** @param atMs when the request was over, since 1970 @throws RequestError `audit-failed` */
export function auditResponse(
  run: Run,
  services: CoreServices | undefined,
  outcome: Outcome,
  atMs: number,
): MaybePromise<void> {
  if (!isRecorded(run, services) || outcome.kind === 'relayed') return;
  const event = outcome.kind === 'failed' ? eventOfFailure(run, atMs, outcome.error) : eventOf(run, atMs, outcome);
  const accesses = auditedAccesses.get(run);
  if (!accesses) return guarded(services.audit.response(event));
  return writeAccesses([...accesses.values()], event, (each) => services.audit.response(each)).then(() =>
    guarded(services.audit.response(event)),
  );
}

/** The accesses of a request that have their request entries, by operation and path. */
const auditedAccesses = new WeakMap<Run, Map<string, IndirectAccess>>();
/** Devices reject entries while too many wait. */
const ACCESSES_AT_ONCE = 250;

/** See `CoreRequestContext.auditAccesses`. */
export async function auditAccesses(run: Run, accesses: readonly IndirectAccess[]): Promise<void> {
  const { services } = run;
  if (!isRecorded(run, services)) return;
  const known = auditedAccesses.get(run) ?? new Map<string, IndirectAccess>();
  const keyOf = ({ operation, path }: IndirectAccess): string => `${operation} ${path}`;
  const fresh = accesses.filter((access) => !known.has(keyOf(access)));
  await writeAccesses(fresh, eventOf(run, run.nowMs), (each) => services.audit.request(each));
  for (const access of fresh) known.set(keyOf(access), access);
  auditedAccesses.set(run, known);
}

/** @param whole the request's own event, whose id, caller and error the accesses share */
async function writeAccesses(
  accesses: readonly IndirectAccess[],
  whole: AuditEvent,
  write: (event: AuditEvent) => MaybePromise<void>,
): Promise<void> {
  const eventFor = ({ mount, path, operation }: IndirectAccess): AuditEvent => ({
    ...whole,
    request: { ...whole.request, path, operation, data: {} },
    operation,
    mount: mount.entry,
    isBuiltIn: false,
    decision: undefined,
    response: undefined,
    warnings: undefined,
    notes: [],
  });
  for (let at = 0; at < accesses.length; at += ACCESSES_AT_ONCE)
    await Promise.all(
      accesses.slice(at, at + ACCESSES_AT_ONCE).map(async (access) => guarded(write(eventFor(access)))),
    );
}

function textOf(error: RequestError): string {
  return error.clientTexts.join('; ') || error.code;
}

/** Entries that are written together have one promise, and share this one, too. */
const failingAsRequest = onceForEach((written: Promise<void>) =>
  written.catch((cause: unknown) => {
    throw new RequestError('audit-failed', undefined, { cause });
  }),
);

const guarded = (written: MaybePromise<void>): MaybePromise<void> =>
  isPromise(written) ? failingAsRequest(written) : undefined;
