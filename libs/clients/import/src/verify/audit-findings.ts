import type { AuditEntry } from './audit-entry.ts';
import { LISTED_MAX } from './comparison.ts';
import type { Evaluation } from './evaluations.ts';
import { addClient, withoutTokens } from './logged-names.ts';
import { ParameterFindings } from './parameter-findings.ts';
import type { ParameterEvaluation } from './parameter-findings.ts';
import type { StepUpProblem } from './step-up-check.ts';

/** Requests with the same path, operation and policies that Coffer would not handle as Vault did. */
export interface AuditFinding {
  /** `denied` and `allowed` are what Coffer would do. `unknown`: it could not be evaluated. */
  readonly kind: 'denied' | 'allowed' | 'not-served' | 'batch-token' | 'unknown';
  readonly operation: string;
  readonly path: string;
  readonly policies: readonly string[];
  readonly reason: string;
  count: number;
  /** See `addClient`. */
  readonly clients: string[];
}

/** What `evaluateAuditLog` found. It has no value of a request, except an invalid one that an error names. */
export interface AuditEvaluation {
  /** Numbers of requests. `skipped`: Vault evaluated no policy for them, or the import sent them. */
  readonly requests: Readonly<Record<'same' | 'different' | 'unknown' | 'skipped', number>>;
  /** The first `LISTED_MAX`; `requests` counts all. */
  readonly findings: readonly Readonly<AuditFinding>[];
  readonly parameters: ParameterEvaluation;
  readonly step_up_mfa: readonly StepUpProblem[];
  /** The number of lines with other output, such as the server's log. */
  readonly other_lines: number;
  readonly damaged: {
    readonly count: number;
    /** The first `DAMAGED_MAX`. */
    readonly lines: readonly { readonly line: number; readonly reason: string }[];
  };
}

const DAMAGED_MAX = 100;

const NOT_SERVED = {
  'no-mount': 'Coffer has no mount at this path',
  'no-path': 'the mount has no such path in Coffer',
  'no-operation': 'the path does not support this operation in Coffer',
} as const;

function findingOf(
  entry: AuditEntry,
  { decision, reason, route, conditions = [] }: Evaluation,
): [AuditFinding['kind'], string] | undefined {
  const wasAllowed = entry.outcome === 'allow';
  // Neither server has the path, so the request fails either way.
  if (route !== 'served' && entry.isUnsupported) return undefined;
  if (route !== 'served') return wasAllowed ? ['not-served', NOT_SERVED[route]] : undefined;
  if (conditions.length > 0 && decision !== 'deny') {
    const required = conditions.map((condition) => (condition === 'mfa' ? 'MFA' : condition)).join(' and ');
    return ['unknown', `Coffer requires ${required}, and the log does not show whether the client can provide that`];
  }
  if (decision === 'unknown') return ['unknown', reason];
  if (wasAllowed !== (decision === 'allow')) return [wasAllowed ? 'denied' : 'allowed', reason];
  if (wasAllowed && entry.isBatchToken)
    return ['batch-token', "Vault's batch tokens are not valid in Coffer: the client must log in again"];
  return undefined;
}

/** Counts and groups the results for an audit log. */
export class AuditFindings {
  readonly #requests = { same: 0, different: 0, unknown: 0, skipped: 0 };
  readonly #findings = new Map<string, AuditFinding>();
  readonly #damaged = { count: 0, lines: [] as { readonly line: number; readonly reason: string }[] };
  readonly #parameters = new ParameterFindings();
  #otherLines = 0;

  add(entry: AuditEntry, evaluation: Evaluation): void {
    if (evaluation.parameters) this.#parameters.add(entry, evaluation.parameters);
    const [kind, reason = ''] = findingOf(entry, evaluation) ?? [];
    this.#requests[kind === undefined ? 'same' : kind === 'unknown' ? kind : 'different']++;
    if (kind === undefined) return;
    // A batch token fails whatever it asks for.
    const [operation, path] = kind === 'batch-token' ? ['*', '*'] : [entry.operation, withoutTokens(entry.path)];
    const group = { kind, operation, path, policies: entry.policies, reason };
    const key = JSON.stringify(group);
    if (!this.#findings.has(key) && this.#findings.size >= LISTED_MAX) return;
    const finding = this.#findings.get(key) ?? { ...group, count: 0, clients: [] as string[] };
    this.#findings.set(key, finding);
    finding.count++;
    addClient(finding.clients, entry);
  }

  skip(): void {
    this.#requests.skipped++;
  }

  otherLine(): void {
    this.#otherLines++;
  }

  damaged(line: number, reason: string): void {
    if (this.#damaged.count++ < DAMAGED_MAX) this.#damaged.lines.push({ line, reason });
  }

  result(): Omit<AuditEvaluation, 'step_up_mfa'> {
    const findings = [...this.#findings.values()].sort((a, b) => a.kind.localeCompare(b.kind) || b.count - a.count);
    const parameters = this.#parameters.result();
    return { requests: this.#requests, findings, parameters, other_lines: this.#otherLines, damaged: this.#damaged };
  }
}
