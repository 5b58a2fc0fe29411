import type { AuditEntry } from './audit-entry.ts';
import { LISTED_MAX } from './comparison.ts';
import type { ParameterVerdict } from './evaluations.ts';
import { addClient, withoutTokens } from './logged-names.ts';

/** Requests with the same operation, path and fault. */
export interface ParameterFinding {
  /** `unknown`: the log does not tell whether Coffer would stop the client. */
  readonly kind: 'rejected' | 'unknown';
  readonly operation: string;
  /** After `PATHS_MAX` paths with the same fault, the pattern of the others. */
  readonly path: string;
  /** With the remedy. */
  readonly reason: string;
  count: number;
  readonly clients: string[];
}

/** The requests to a route whose values were not checked, because the log has only their hashes. */
export interface HashedValues {
  readonly route: string;
  readonly fields: string[];
  count: number;
}

/** What the checks of parameters found. */
export interface ParameterEvaluation {
  /** Numbers of requests. `hashed`: no fault was found, but the values of `hashed_values` were not checked. */
  readonly requests: Readonly<Record<'no_fault' | 'hashed' | 'rejected' | 'unknown', number>>;
  /** The first `LISTED_MAX` of each kind. */
  readonly findings: readonly Readonly<ParameterFinding>[];
  /** The faults that were found after those. */
  readonly unlisted: Readonly<Record<ParameterFinding['kind'], number>>;
  /** The first `LISTED_MAX`. */
  readonly hashed_values: readonly Readonly<HashedValues>[];
  /** What no count above covers. */
  readonly not_checked: string;
}

const NOT_CHECKED =
  "Not all of the engines' own checks of values were run, so a request with no fault found may still stop. " +
  'Rehearse your set-up scripts on Coffer.';

/** So that one client with many paths leaves room for the faults of others. */
const PATHS_MAX = 100;

/** Counts and groups the verdicts on parameters. Its memory is bounded. */
export class ParameterFindings {
  readonly #requests = { no_fault: 0, hashed: 0, rejected: 0, unknown: 0 };
  readonly #findings = { rejected: new Map<string, ParameterFinding>(), unknown: new Map<string, ParameterFinding>() };
  readonly #unlisted = { rejected: 0, unknown: 0 };
  /** By operation, route and reason. */
  readonly #pathCounts = new Map<string, number>();
  readonly #hashed = new Map<string, HashedValues>();

  add(entry: AuditEntry, { route, rejected, unknown, hidden }: ParameterVerdict): void {
    if (rejected.length > 0) this.#requests.rejected++;
    else if (unknown.length > 0) this.#requests.unknown++;
    else this.#requests[hidden.length > 0 ? 'hashed' : 'no_fault']++;
    for (const reason of rejected) this.#addFinding('rejected', entry, route, reason);
    for (const reason of unknown) this.#addFinding('unknown', entry, route, reason);
    if (hidden.length > 0) this.#addHashed(route, hidden);
  }

  #addFinding(kind: ParameterFinding['kind'], entry: AuditEntry, route: string, reason: string): void {
    // The first run of a script creates what the later ones update.
    const operation = entry.operation === 'create' ? 'update' : entry.operation;
    const findings = this.#findings[kind];
    const keyOf = (path: string): string => JSON.stringify([operation, path, reason]);
    const ownPath = withoutTokens(entry.path);
    const pathCount = this.#pathCounts.get(keyOf(route)) ?? 0;
    const path = findings.has(keyOf(ownPath)) || pathCount < PATHS_MAX ? ownPath : route || '*';
    let finding = findings.get(keyOf(path));
    if (!finding && findings.size < LISTED_MAX) {
      finding = { kind, operation, path, reason, count: 0, clients: [] };
      findings.set(keyOf(path), finding);
      this.#pathCounts.set(keyOf(route), pathCount + 1);
    }
    if (finding) {
      finding.count++;
      addClient(finding.clients, entry);
    } else this.#unlisted[kind]++;
  }

  #addHashed(route: string, fields: readonly string[]): void {
    if (!this.#hashed.has(route) && this.#hashed.size >= LISTED_MAX) return;
    const values: HashedValues = this.#hashed.get(route) ?? { route, fields: [], count: 0 };
    this.#hashed.set(route, values);
    values.count++;
    values.fields.push(...fields.filter((field) => !values.fields.includes(field)));
  }

  result(): ParameterEvaluation {
    const byCount = <T extends { readonly count: number }>(all: Map<string, T>): readonly T[] =>
      [...all.values()].sort((a, b) => b.count - a.count);
    return {
      requests: this.#requests,
      findings: [...byCount(this.#findings.rejected), ...byCount(this.#findings.unknown)],
      unlisted: this.#unlisted,
      hashed_values: byCount(this.#hashed),
      not_checked: NOT_CHECKED,
    };
  }
}
