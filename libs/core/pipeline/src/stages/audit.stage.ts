import { isPromise, onceForEach } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import type { AuditEvent } from '@coffer/core-api';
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

function eventOf(run: Run): AuditEvent {
  const mount = run.route?.mount.entry;
  const fields = run.path?.fields;
  return {
    request: run.request,
    operation: run.operation,
    publicRequestKeys: [...(run.path?.auditPublicFields ?? []), ...(mount?.tuning.auditNonHmacRequestKeys ?? [])],
    publicResponseKeys: run.path?.secretAnswer ? [] : (mount?.tuning.auditNonHmacResponseKeys ?? []),
    secretNames: run.route ? secretNamesOf(run.route.mount.type) : NO_NAMES,
    requestNames: { declared: fields ? Object.keys(fields) : [], arbitrary: run.path?.arbitraryFields ?? false },
    atMs: run.nowMs,
    identityPolicies: run.identityPolicies,
    ...(mount ? { mount } : {}),
    ...(run.token ? { token: run.token } : {}),
    ...(run.decision ? { decision: run.decision } : {}),
  };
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
  const event = eventOf(run);
  return guarded(services.audit.request(error ? { ...event, error: textOf(error) } : event));
}

/** @throws RequestError `audit-failed` */
export function auditResponse(run: Run, services: CoreServices | undefined, outcome: Outcome): MaybePromise<void> {
  if (!isRecorded(run, services) || outcome.kind === 'relayed') return;
  const event = eventOf(run);
  if (outcome.kind === 'failed') return guarded(services.audit.response({ ...event, error: textOf(outcome.error) }));
  return guarded(services.audit.response(answeredBy(event, outcome)));
}

function answeredBy(event: AuditEvent, { auth, demand, response: given }: Answered): AuditEvent {
  // By its hash the codes that are shown for the login can be found.
  const response = demand ? { data: { mfa_request_id: demand.requestId } } : given;
  return { ...event, ...(response ? { response } : {}), ...(auth ? { auth } : {}) };
}

/**
 * Both entries of an answer that is given again. Nothing happens between them, so that devices get them together.
 *
 * @param repeats the same object for each time that this answer is given
 * @throws RequestError `audit-failed`
 */
export function auditAgain(run: Run, services: CoreServices, outcome: Answered, repeats: object): MaybePromise<void> {
  if (!isRecorded(run, services)) return;
  const event = { ...eventOf(run), repeats };
  const written = [services.audit.request(event), services.audit.response(answeredBy(event, outcome))];
  return guarded(Promise.all(written).then(() => undefined));
}

function textOf(error: RequestError): string {
  return error.clientTexts.join('; ') || error.code;
}

function guarded(written: MaybePromise<void>): MaybePromise<void> {
  if (!isPromise(written)) return;
  return written.catch((cause: unknown) => {
    throw new RequestError('audit-failed', undefined, { cause });
  });
}
