import { clientName, mapSharing } from '@coffer/kernel';
import type { Unhandled } from './exposed-targets.ts';
import type { Exposure } from './exposure-marks.ts';
import type { Investigation } from './investigation.ts';
import type { LogTrail } from './log-trail.ts';
import { redacted } from './redaction.ts';
import { adviceOf, gapsOf } from './report-warnings.ts';
import type { RotationOutcome } from './secret-rotation.ts';
import { stillExposed } from './still-exposed.ts';
import type { ExposedRow } from './still-exposed.ts';
import type { Synced } from './synced-copies.ts';
import type { FamilyToken } from './token-family.ts';

/** The state of an item; `error` comes with `failed`. */
export interface Result<Status extends string> {
  readonly status: Status | 'failed';
  readonly error?: string;
}

/**
 * `revoked`: by this response. `inactive`: it had expired or been revoked before. `unknown`: a token that may belong
 * to a parent namespace, a credential that its mount does not store, or a lease whose revocation is unconfirmed.
 */
export type Revocation = Result<'active' | 'revoked' | 'inactive' | 'unknown'>;

interface InNamespace {
  /** The whole path of the namespace; '' for the root. */
  readonly namespace: string;
}

/** `irrevocable`: a batch token that the logs do not identify. */
export type TokenState = Result<Revocation['status'] | 'irrevocable'>;

export interface TokenRow extends TokenState {
  readonly label: string;
  readonly parent: string;
  readonly type: string;
  readonly client_name: string;
  readonly display_name: string;
  readonly entity_id: string;
  readonly issue_time: string | null;
  readonly expire_time: string | null;
}

export interface LeaseRow extends InNamespace, Revocation {
  readonly lease_id: string;
  readonly remedy?: string;
  readonly token_label: string;
}

export interface CredentialRow extends InNamespace, Revocation {
  readonly type: string;
  /** That issued it. */
  readonly path: string;
  /** '' if its mount no longer has it. */
  readonly id: string;
  readonly token_label: string;
  readonly issue_time: string;
  readonly remedy?: string;
}

export interface RoleRow extends InNamespace, Synced, Result<'pending' | 'rotated' | 'manual'> {
  readonly path: string;
  readonly read_time: string;
  /** How many passwords it has, if more than one. Each rotation replaces one of them. */
  readonly passwords?: number;
}

export interface SecretRow
  extends InNamespace, Synced, Result<Exposure | 'unknown'>, Pick<RotationOutcome, 'rotation'> {
  readonly path: string;
  readonly read_time: string;
}

/** A client that read a copy. Time and address are those of its last read. */
export interface Reader {
  readonly client_name: string;
  readonly entity_id: string;
  readonly count: number;
  readonly last_time: string;
  readonly remote_address: string;
}

/** A KV secret or a static role that holds a leaked value, or once did. */
export interface CopyRow
  extends InNamespace, Synced, Result<Exposure | RoleRow['status'] | 'unknown'>, Pick<RotationOutcome, 'rotation'> {
  readonly type: 'secret' | 'static-role' | 'configuration';
  readonly path: string;
  /** Only for a caller who may read the secret. */
  readonly keys?: readonly string[];
  readonly versions?: readonly number[];
  readonly readers?: readonly Reader[];
}

export interface Copies {
  readonly rows: readonly CopyRow[];
  /** Those that the caller may not see. They are only counted. */
  readonly hidden: readonly CopyRow[];
  readonly gaps: readonly string[];
  readonly notes: readonly string[];
}

interface RequestRow extends InNamespace {
  readonly time: string;
  readonly node_id: string;
  readonly request_id: string;
  readonly token_label: string;
  readonly operation: string;
  readonly path: string;
  readonly outcome: string;
  readonly held?: boolean;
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
  readonly credentials: readonly CredentialRow[];
  readonly static_roles: readonly RoleRow[];
  readonly secrets: readonly SecretRow[];
  readonly copies: Copies;
  readonly unhandled: readonly Unhandled[];
}

/** The report as clients get it. It has no secret value or token, and an accessor only in a remedy. */
export interface IncidentReport extends Omit<Findings, 'copies' | 'unhandled'> {
  /** It is complete, and all that is still exposed is a marked secret that a leaked token read itself. */
  readonly contained: boolean;
  readonly still_exposed: readonly ExposedRow[];
  readonly generated_time: string;
  readonly subject_type: string;
  readonly device: string;
  /** The logs of all nodes cover the subject, and all that they show could be traced. */
  readonly complete: boolean;
  /** In the data, so that an export keeps them. */
  readonly warnings: readonly string[];
  readonly nodes: readonly NodeRow[];
  readonly requests: readonly RequestRow[];
  readonly copies: readonly CopyRow[];
  /** How many copies, leases and requests are left out, since the caller may not see them. */
  readonly hidden: number;
}

/** RFC 3339. */
export const timeOf = (ms: number): string => new Date(ms).toISOString();
const optionalTime = (ms: number | undefined): string | null => (ms ? timeOf(ms) : null);

export function tokenRow(token: FamilyToken, state: TokenState): TokenRow {
  const { label, parent, type = '', displayName = '', entityId = '', issuedMs, ttlSeconds, stored } = token;
  // A service token may have been renewed since it was logged.
  const batchEndMs = type === 'batch' && issuedMs && ttlSeconds ? issuedMs + ttlSeconds * 1000 : undefined;
  return {
    label,
    parent: parent?.label ?? '',
    type,
    client_name: token.clientName ?? clientName({ displayName, namespace: stored?.namespace }),
    display_name: displayName,
    entity_id: entityId,
    issue_time: optionalTime(issuedMs),
    expire_time: optionalTime(stored?.expiresMs ?? batchEndMs),
    ...state,
  };
}

/** The members of rows, at any depth, that may repeat what a client sent. */
const CLIENT_TEXTS: ReadonlySet<string> = new Set(['path', 'lease_id', 'error', 'remedy', 'keys', 'readers']);

type Redact = (text: string) => string;

function redactedDeeply(value: unknown, redact: Redact): unknown {
  if (typeof value === 'string') return redact(value);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((inner) => redactedDeeply(inner, redact));
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, redactedDeeply(inner, redact)]));
}

export function redactedRows<Row extends object>(rows: readonly Row[], redact: Redact): Promise<Row[]> {
  return mapSharing(rows, (row) => {
    const texts = Object.entries(row).filter(([name]) => CLIENT_TEXTS.has(name));
    return { ...row, ...Object.fromEntries(texts.map(([name, text]) => [name, redactedDeeply(text, redact)])) };
  });
}

export function nodeRows({ coverage }: LogTrail): readonly NodeRow[] {
  const nodes = [...coverage].map(([nodeId, { responded, fromMs, toMs }]) => {
    const isCovered = responded && fromMs !== undefined && toMs !== undefined && fromMs <= toMs;
    return {
      node_id: nodeId,
      responded,
      start_time: isCovered ? timeOf(fromMs) : null,
      end_time: isCovered ? timeOf(toMs) : null,
    };
  });
  return nodes.sort((one, other) => one.node_id.localeCompare(other.node_id));
}

function requestRows({ requests }: Investigation): readonly RequestRow[] {
  // Within one millisecond, they keep the order of the log.
  return requests
    .toSorted((one, other) => one.request.timeMs - other.request.timeMs)
    .map(({ request, token }) => ({
      time: timeOf(request.timeMs),
      node_id: request.nodeId,
      request_id: request.id,
      token_label: token.label,
      operation: request.operation,
      namespace: request.namespace.path,
      path: request.path,
      outcome: request.outcome,
      ...(request.isHeld && { held: true }),
      remote_address: request.remoteAddress,
    }));
}

/** @param doubts why access may remain although nothing was found */
export async function reportOf(
  investigation: Investigation,
  findings: Findings,
  nowMs: number,
  notes: readonly string[],
  doubts: readonly string[] = [],
): Promise<IncidentReport> {
  const { subject, scope, trail } = investigation;
  const gaps = [...gapsOf(investigation, findings), ...doubts];
  const redact = (text: string): string => redacted(text, investigation);
  const exposed = stillExposed(findings, subject);
  return {
    contained: gaps.length === 0 && exposed.every(({ type, status }) => type === 'secret' && status === 'exposed'),
    still_exposed: await redactedRows(exposed, redact),
    generated_time: timeOf(nowMs),
    subject_type: subject.type,
    device: scope.device?.path ?? '',
    complete: gaps.length === 0,
    warnings: [...gaps, ...notes, ...adviceOf(investigation, findings)],
    nodes: nodeRows(trail),
    tokens: findings.tokens,
    leases: await redactedRows(findings.leases, redact),
    credentials: await redactedRows(findings.credentials, redact),
    static_roles: await redactedRows(findings.static_roles, redact),
    secrets: await redactedRows(findings.secrets, redact),
    copies: await redactedRows(findings.copies.rows, redact),
    hidden: findings.copies.hidden.length,
    requests: await redactedRows(requestRows(investigation), redact),
  };
}
