import { routingGaps } from '@coffer/core-audit';
import { shortList } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Findings, Result } from './incident-report.ts';
import { REQUESTS_MAX } from './investigation.ts';
import type { Investigation } from './investigation.ts';
import type { LogTrail, Scope } from './log-trail.ts';
import { redacted } from './redaction.ts';
import { issuePeriodOf } from './token-family.ts';
import type { FamilyToken, TokenFamily } from './token-family.ts';

const NAMES_MAX = 10;

const present = (texts: readonly (string | false)[]): readonly string[] => texts.filter((text) => text !== false);

const labelsOf = (tokens: readonly Pick<FamilyToken, 'label'>[]): string =>
  shortList(
    tokens.map(({ label }) => label),
    NAMES_MAX,
  );

/** A client gets a token only after its creation is logged. That time remains known once the token is revoked. */
const usableFromMs = (token: FamilyToken | undefined): number | undefined =>
  token?.loggedMs === undefined || token.stored ? token?.issuedMs : issuePeriodOf(token)?.[1];

/** From when the logs must cover the subject; undefined: unknown. Descendants are younger. */
function startOf({ type, createdMs }: Investigation['subject'], { tokens }: TokenFamily): number | undefined {
  if (type !== 'entity') return usableFromMs(tokens[0]);
  // An imported token may be older than its entity.
  return createdMs && tokens.reduce((first, { stored }) => Math.min(first, stored?.createdMs ?? first), createdMs);
}

/** Why the report may lack something that is exposed. Any of these makes it incomplete. */
export function gapsOf(investigation: Investigation, findings: Findings): readonly string[] {
  return [
    ...logGaps(investigation),
    ...periodGaps(investigation),
    ...traceGaps(investigation, findings),
    ...findings.copies.gaps,
  ];
}

/** Why a search may have missed entries although the logs are whole. */
export function deviceGaps(trail: LogTrail, { device }: Scope, isCutShort: boolean): readonly string[] {
  return present([
    ...(device ? routingGaps(device) : []),
    trail.omitsDeleted && 'requests in a child namespace that was deleted are left out: repeat in the root namespace',
    isCutShort && 'the search ran out of time: set start_time and end_time, and search period by period',
    Boolean(device?.options.exclude) && 'the audit device excludes fields: requests may have been overlooked',
  ]);
}

export function failureNotes(rows: readonly Result<string>[]): readonly string[] {
  const failures = rows.filter(({ status }) => status === 'failed').length;
  if (failures === 0) return [];
  return [
    failures === 1 ? '1 action failed: see its error' : `${String(failures)} actions failed: see the error of each`,
  ];
}

function logGaps({ subject, family, trail, isCutShort, omitted, scope }: Investigation): readonly string[] {
  return present([
    ...trail.gaps(startOf(subject, family)),
    ...deviceGaps(trail, scope, isCutShort),
    omitted === 1 && `1 request beyond ${String(REQUESTS_MAX)} is not listed; the other lists include it`,
    omitted > 1 &&
      `${String(omitted)} requests beyond ${String(REQUESTS_MAX)} are not listed; the other lists include them`,
  ]);
}

/** The subject may have been used outside of the period that was searched. */
function periodGaps({ subject, family, trail, scope }: Investigation): readonly string[] {
  const nodes = [...trail.coverage.values()];
  const fromMs = Math.max(0, ...nodes.map((node) => node.fromMs ?? 0));
  const startMs = startOf(subject, family);
  const isOlder = (startMs ?? Infinity) < fromMs;
  const what = subject.type === 'entity' ? 'the entity was created' : 'the token was issued';
  return present([
    (isOlder || (startMs === undefined && fromMs > 0)) &&
      `${isOlder ? what : `it is unknown whether ${what}`} before ${new Date(fromMs).toISOString()}, from when the ` +
        'logs of all nodes were searched: earlier reads and orphan tokens are missing. Set an earlier start_time or ' +
        'another device, or treat all that its policies allow as exposed',
    scope.untilMs !== undefined &&
      nodes.some(({ toMs }) => toMs === scope.untilMs) &&
      'reads and orphan tokens after end_time are missing: repeat without end_time',
  ]);
}

function traceGaps({ wrappings, scope, outsiders }: Investigation, { secrets }: Findings): readonly string[] {
  const isRoot = scope.namespace.id === ROOT_NAMESPACE.id;
  const [withoutOrigin, withoutEnd] = [wrappings.withoutOrigin(), wrappings.withoutEnd(isRoot)];
  const gone = secrets.filter(({ status }) => status === 'not-found').length;
  const orRepeat = isRoot ? '' : 'repeat in the root namespace, or ';
  return present([
    outsiders.size > 0 &&
      `${labelsOf([...outsiders])} may belong to a parent namespace and still be valid: respond there, too`,
    withoutOrigin.length > 0 &&
      `the logs do not show what was wrapped in ${labelsOf(withoutOrigin)}: ${orRepeat}` +
        'find out who wrapped it, and change the credentials in it',
    withoutEnd.length > 0 &&
      `the logs do not show what became of the response wrapped in ${labelsOf(withoutEnd)}: ${orRepeat}` +
        'treat a token or lease in it as leaked until it expires',
    gone === 1 &&
      '1 secret was moved or deleted after it was read, and has the status not-found: ' +
        'change its values wherever it is now',
    gone > 1 &&
      `${String(gone)} secrets were moved or deleted after they were read, and have the status not-found: ` +
        'change their values wherever they are now',
  ]);
}

/** What a response leaves to the operator. */
export function adviceOf(investigation: Investigation, findings: Findings): readonly string[] {
  const { subject, requests, wrappings } = investigation;
  const { tokens, leases, credentials, static_roles: roles, secrets, copies } = findings;
  const isUnknown = requests.length === 0 && tokens.every(({ type }) => type === '');
  const foreign = wrappings.foreignPaths().map((path) => `"${redacted(path, investigation)}"`);
  return present([
    isUnknown && `no valid token and no audit entry matches this ${subject.type}: check the value and the namespace`,
    subject.enabledEntity !== undefined && 'the entity can log in again until you disable it or change its credentials',
    foreign.length > 0 &&
      `responses that other clients wrapped have leaked, from ${shortList(foreign, NAMES_MAX)}: ` +
        'change any credentials in them that this report does not list',
    tokens.some(({ status }) => status === 'irrevocable') &&
      'batch tokens whose creation is not in the logs cannot be revoked from them: see still_exposed',
    roles.some(({ status }) => status === 'manual') &&
      'static roles without a rotate-role endpoint need manual rotation',
    findings.unhandled.length > 0 && 'a response does not undo the requests that need review: check each',
    ...copies.notes,
    ...failureNotes([tokens, leases, credentials, roles, secrets, copies.rows, copies.hidden].flat()),
  ]);
}
