import { visibleLine } from '@coffer/kernel';
import type { AuditEvaluation } from './audit-findings.ts';
import { LISTED_MAX } from './comparison.ts';
import type { Comparison } from './comparison.ts';
import type { ParameterEvaluation } from './parameter-findings.ts';
import type { StepUpProblem } from './step-up-check.ts';

/** `incomplete`: no difference was found, but something could not be checked. */
export type VerificationResult = 'passed' | 'different' | 'incomplete';

/** Returns the result of several checks together. */
export function worstResult(results: readonly VerificationResult[]): VerificationResult {
  if (results.includes('different')) return 'different';
  return results.includes('incomplete') ? 'incomplete' : 'passed';
}

export interface ReportTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
  /** How many more there are than `rows` has. */
  readonly omitted: number;
}

/** The outcome of a check as the CLI and the web UI show it. */
export interface VerificationReport {
  readonly result: VerificationResult;
  readonly tables: readonly ReportTable[];
}

const DIFFERENCES = { missing: 'missing in Coffer', extra: 'only in Coffer', changed: 'differs in' } as const;

const AUDIT_TITLES = {
  denied: 'Allowed by Vault, denied by Coffer',
  allowed: 'Denied by Vault, allowed by Coffer',
  'not-served': 'Not served by Coffer',
  'batch-token': 'Clients with batch tokens',
  unknown: 'Could not be evaluated',
} as const;

const PARAMETER_TITLES = {
  rejected: 'Served by Vault, rejected by Coffer',
  unknown: 'May stop in Coffer: the log does not tell',
} as const;

/** None without rows. Names come from the servers and their clients. */
function table(
  title: string,
  columns: readonly string[],
  rows: ReportTable['rows'],
  total = rows.length,
): ReportTable[] {
  const visible = rows.map((row) => row.map((cell) => (typeof cell === 'string' ? visibleLine(cell) : cell)));
  return rows.length === 0 ? [] : [{ title, columns, rows: visible, omitted: total - rows.length }];
}

function reportOf(
  different: number,
  unchecked: number,
  tables: readonly ReportTable[],
  stepUp: readonly StepUpProblem[],
): VerificationReport {
  const isDifferent = different > 0 || stepUp.some(({ kind }) => kind === 'unusable');
  const rows = stepUp.slice(0, LISTED_MAX).map(({ object, reason }) => [object, reason]);
  return {
    result: isDifferent ? 'different' : unchecked + stepUp.length > 0 ? 'incomplete' : 'passed',
    tables: [...table('Step-up MFA', ['Object', 'Problem'], rows, stepUp.length), ...tables],
  };
}

export function comparisonReport({
  parts,
  differences,
  failures,
  unreadable,
  step_up_mfa: stepUp,
}: Comparison): VerificationReport {
  const sum = (name: 'different' | 'failed'): number => parts.reduce((total, part) => total + part[name], 0);
  const tables = [
    table(
      'Differences',
      ['Object', 'Difference'],
      differences.map(({ object, kind, fields }) => [object, `${DIFFERENCES[kind]} ${fields.join(', ')}`.trim()]),
      sum('different'),
    ),
    table(
      'Not compared',
      ['Object', 'Reason'],
      failures.map(({ object, reason }) => [object, reason]),
      sum('failed'),
    ),
    table(
      'Objects',
      ['Component', 'Equal', 'Different', 'Not compared', 'Ignored'],
      parts.map(({ name, equal, different, failed, ignored }) => [name, equal, different, failed, ignored]),
    ),
    table(
      'Never compared',
      ['Component', 'What cannot be read'],
      unreadable.map(({ part, what }) => [part, what]),
    ),
  ];
  return reportOf(sum('different'), sum('failed'), tables.flat(), stepUp);
}

function parameterTables({ requests, findings, unlisted, hashed_values: hashed }: ParameterEvaluation): ReportTable[] {
  const counts = [requests.no_fault, requests.hashed, requests.rejected, requests.unknown];
  const faults = (['rejected', 'unknown'] as const).flatMap((kind) => {
    const rows = findings
      .filter((finding) => finding.kind === kind)
      .map(({ operation, path, count, clients, reason }) => [operation, path, count, clients.join(', '), reason]);
    const columns = ['Operation', 'Path', 'Count', 'Clients', 'Reason and remedy'];
    return table(PARAMETER_TITLES[kind], columns, rows, rows.length + unlisted[kind]);
  });
  return [
    ...table('Parameters', ['No fault found', 'Only names checked', 'Rejected', 'Unknown'], [counts]),
    ...faults,
    ...table(
      'Values that were not checked, because the log hashes them',
      ['Route', 'Count', 'Fields'],
      hashed.map(({ route, count, fields }) => [route, count, fields.join(', ')]),
    ),
  ];
}

export function auditReport({
  requests,
  findings,
  parameters,
  damaged,
  other_lines: otherLines,
  step_up_mfa: stepUp,
}: AuditEvaluation): VerificationReport {
  const { same, different, unknown, skipped } = requests;
  const unlisted = different + unknown - findings.reduce((total, { count }) => total + count, 0);
  const isEmpty = same + different + unknown === 0;
  const notes = [
    ...(isEmpty
      ? [['The log has no request to evaluate. It must be in the JSON format, plain or compressed with gzip.']]
      : []),
    ...(isEmpty ? [] : [[parameters.not_checked]]),
    ...(otherLines > 0 ? [[`Lines without an audit entry were skipped: ${String(otherLines)}.`]] : []),
    ...(unlisted > 0 ? [[`${String(unlisted)} more requests differ or were not evaluated, and are not listed.`]] : []),
  ];
  const tables = [
    table(
      'Requests',
      ['Same decision', 'Different', 'Not evaluated', 'Skipped'],
      [[same, different, unknown, skipped]],
    ),
    ...Object.entries(AUDIT_TITLES).map(([kind, title]) =>
      table(
        title,
        ['Operation', 'Path', 'Count', 'Policies', 'Clients', 'Reason'],
        findings
          .filter((finding) => finding.kind === kind)
          .map((row) => [
            row.operation,
            row.path,
            row.count,
            row.policies.join(', '),
            row.clients.join(', '),
            row.reason,
          ]),
      ),
    ),
    parameterTables(parameters),
    table(
      'Damaged lines',
      ['Line', 'Reason'],
      damaged.lines.map(({ line, reason }) => [line, reason]),
      damaged.count,
    ),
    table('Notes', ['Note'], notes),
  ];
  const unchecked = unknown + parameters.requests.unknown + damaged.count + Number(isEmpty);
  return reportOf(different + parameters.requests.rejected, unchecked, tables.flat(), stepUp);
}
