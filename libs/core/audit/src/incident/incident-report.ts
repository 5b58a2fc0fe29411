import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Exposure } from './exposure-marks.ts';
import { REQUESTS_MAX } from './investigation.ts';
import type { Investigation, Subject } from './investigation.ts';
import type { FamilyToken } from './token-family.ts';

/** The state of an item; `error` comes with `failed`. */
export interface Result<Status extends string> {
  readonly status: Status | 'failed';
  readonly error?: string;
}

/** `revoked`: by this response. `inactive`: it had expired or been revoked before. */
export type Revocation = Result<'active' | 'revoked' | 'inactive'>;

interface InNamespace {
  /** The whole path of the namespace; '' for the root. */
  readonly namespace: string;
}

export interface TokenRow extends Result<Revocation['status'] | 'irrevocable'> {
  readonly label: string;
  readonly parent: string;
  readonly type: string;
  readonly display_name: string;
  readonly entity_id: string;
  readonly issue_time: string | null;
  readonly expire_time: string | null;
}

export interface LeaseRow extends InNamespace, Revocation {
  readonly lease_id: string;
  readonly token_label: string;
}

export interface RoleRow extends InNamespace, Result<'pending' | 'rotated' | 'manual'> {
  readonly path: string;
  readonly read_time: string;
}

export interface SecretRow extends InNamespace, Result<Exposure> {
  readonly path: string;
  readonly read_time: string;
}

interface RequestRow extends InNamespace {
  readonly time: string;
  readonly node_id: string;
  readonly request_id: string;
  readonly token_label: string;
  readonly operation: string;
  readonly path: string;
  readonly outcome: string;
  readonly remote_address: string;
}

interface NodeRow {
  readonly node_id: string;
  readonly responded: boolean;
  readonly start_time: string | null;
  readonly end_time: string | null;
}

/** What a response acts on. */
export interface Findings {
  readonly tokens: readonly TokenRow[];
  readonly leases: readonly LeaseRow[];
  readonly static_roles: readonly RoleRow[];
  readonly secrets: readonly SecretRow[];
}

/** The report as clients get it. It has no secret value, token or accessor. */
export interface IncidentReport extends Findings {
  readonly generated_time: string;
  readonly subject_type: string;
  readonly device: string;
  /** All nodes were searched to the end of their logs, and no entry is known to be missing. */
  readonly complete: boolean;
  /** In the data, so that an export keeps them. */
  readonly warnings: readonly string[];
  readonly nodes: readonly NodeRow[];
  readonly requests: readonly RequestRow[];
}

/** RFC 3339. */
export const timeOf = (ms: number): string => new Date(ms).toISOString();
const optionalTime = (ms: number | undefined): string | null => (ms ? timeOf(ms) : null);

/** A client may put a token into a path, which the log has in plaintext. */
const TOKEN_TEXT = /\b(hv[sbr]\.[\w.-]{20,}|[sbr]\.[A-Za-z\d]{24}[\w.-]*)/g;
const REDACTED = '[redacted]';

/** @param result what the token store or the response says of a service token */
export function tokenRow(token: FamilyToken, result: Revocation, nowMs: number): TokenRow {
  const { label, parent, type = '', displayName = '', entityId = '', issuedMs, ttlSeconds, stored } = token;
  // A service token may have been renewed since it was logged.
  const batchEndMs = type === 'batch' && issuedMs && ttlSeconds ? issuedMs + ttlSeconds * 1000 : undefined;
  // The log has the issue time in whole seconds.
  const mayBeValid = type === 'batch' && (batchEndMs ?? Infinity) + 1000 > nowMs;
  return {
    label,
    parent: parent?.label ?? '',
    type,
    display_name: displayName,
    entity_id: entityId,
    issue_time: optionalTime(issuedMs),
    expire_time: optionalTime(stored?.expiresMs ?? batchEndMs),
    ...(mayBeValid ? { status: 'irrevocable' } : result),
  };
}

function withRedactedPaths<Row extends { readonly path: string }>(rows: readonly Row[], subject: Subject): Row[] {
  const leaked = subject.type === 'entity' ? undefined : subject.value.reveal();
  const redacted = (segment: string): string =>
    segment === leaked ? REDACTED : segment.replaceAll(TOKEN_TEXT, REDACTED);
  return rows.map((row) => ({ ...row, path: row.path.split('/').map(redacted).join('/') }));
}

function requestRows({ requests }: Investigation): readonly RequestRow[] {
  // They were found from the newest on, which decides within one millisecond.
  return requests
    .toReversed()
    .sort((one, other) => one.request.timeMs - other.request.timeMs)
    .map(({ request, token }) => ({
      time: timeOf(request.timeMs),
      node_id: request.nodeId,
      request_id: request.id,
      token_label: token.label,
      operation: request.operation,
      namespace: request.namespace.path,
      path: request.path,
      outcome: request.outcome,
      remote_address: request.remoteAddress,
    }));
}

/** Why requests may be missing from the report. */
function gapsOf({ trail, isCutShort, omitted, scope }: Investigation): readonly string[] {
  const gaps = [...trail.coverage].flatMap(([nodeId, { responded, fromMs, missed, damaged, unread }]) =>
    [
      !responded && 'did not respond: requests that it served are missing',
      responded && fromMs === undefined && 'has no audit log entries',
      missed > 0 && `missed ${String(missed)} audit entries while its device was failing`,
      damaged > 0 && `has ${String(damaged)} damaged audit log lines`,
      unread > 0 && `could not read ${String(unread)} audit log files`,
    ].flatMap((text) => (text ? [`node "${nodeId}" ${text}`] : [])),
  );
  if (isCutShort) gaps.push('the search ran out of time: set start_time and end_time, and search period by period');
  if (scope.device.options.exclude) gaps.push('the audit device excludes fields: requests may have been overlooked');
  if (omitted > 0)
    gaps.push(
      `${String(omitted)} requests beyond ${String(REQUESTS_MAX)} are not listed; the other lists include them`,
    );
  return gaps;
}

/** What a response leaves to the operator. */
function adviceOf({ subject, scope, family, requests }: Investigation, findings: Findings): readonly string[] {
  const { tokens, leases, static_roles: roles, secrets } = findings;
  const isUnknown = requests.length === 0 && tokens.every(({ type }) => type === '');
  const isElsewhere =
    scope.namespace.id !== ROOT_NAMESPACE.id && subject.type !== 'entity' && !family.tokens[0]?.stored;
  const failures = [...tokens, ...leases, ...roles, ...secrets].filter(({ status }) => status === 'failed').length;
  return [
    isUnknown && `no valid token and no audit entry matches this ${subject.type}: check the value and the namespace`,
    isElsewhere && 'if the token belongs to a parent namespace, it can be revoked only there',
    subject.type === 'entity' && 'the entity can log in again until you disable it or change its credentials',
    tokens.some(({ status }) => status === 'irrevocable') &&
      'batch tokens cannot be revoked: each is valid until it expires, its parent is revoked or its entity is disabled',
    roles.some(({ status }) => status === 'manual') &&
      'static roles without a rotate-role endpoint need manual rotation',
    failures > 0 && `${String(failures)} actions failed: see the error of each`,
  ].flatMap((text) => (text ? [text] : []));
}

export function reportOf(
  investigation: Investigation,
  findings: Findings,
  nowMs: number,
  notes: readonly string[],
): IncidentReport {
  const { subject, scope, trail } = investigation;
  const gaps = gapsOf(investigation);
  const nodes = [...trail.coverage].map(([nodeId, { responded, fromMs, toMs }]) => {
    const isCovered = responded && fromMs !== undefined && toMs !== undefined && fromMs <= toMs;
    return {
      node_id: nodeId,
      responded,
      start_time: isCovered ? timeOf(fromMs) : null,
      end_time: isCovered ? timeOf(toMs) : null,
    };
  });
  return {
    generated_time: timeOf(nowMs),
    subject_type: subject.type,
    device: scope.device.path,
    complete: gaps.length === 0,
    warnings: [...gaps, ...notes, ...adviceOf(investigation, findings)],
    nodes: nodes.sort((one, other) => one.node_id.localeCompare(other.node_id)),
    ...findings,
    static_roles: withRedactedPaths(findings.static_roles, subject),
    secrets: withRedactedPaths(findings.secrets, subject),
    requests: withRedactedPaths(requestRows(investigation), subject),
  };
}
