/* The rows of the tallies. Times are in milliseconds since 1970, and days are counted from then in UTC. */
import { USAGE_DAYS } from './usage-reports.ts';
import type { UsageGroup } from './usage-reports.ts';

export const DAY_MS = 86_400_000;

/** The addresses that are kept apart for one client and request. Pods get a new one with each start. */
export const ADDRESSES_MAX = 16;

export const dayOf = (timeMs: number): number => Math.floor(timeMs / DAY_MS);

/** The oldest day that is kept. The extra day covers a client that computes its period before it asks. */
export const firstKeptDay = (nowMs: number): number => dayOf(nowMs) - USAGE_DAYS - 1;

/** What happened to a role. The `name` of `source` is a `TokenSource.id`; `unnamed` and `moved` have none. */
export interface RoleFacts {
  readonly event: 'source' | 'used' | 'unnamed' | 'written' | 'moved';
  readonly name: string;
}

/** What the requests of a row have in common, by tally. */
export interface Facts {
  /** Authorized requests. `granting` are those of the client's policies that granted them. */
  readonly grants: Omit<UsageGroup, 'count' | 'lastMs' | 'wasGranted'> & { readonly granting: readonly string[] };
  /** Reads of secrets, by client and version. */
  readonly readers: Pick<UsageGroup, 'path' | 'client' | 'version'>;
  /** Reads and writes of secrets. It names no client, so that clients who come and go cannot fill it. */
  readonly secrets: Pick<UsageGroup, 'path' | 'operation' | 'isVersioned'>;
  readonly roles: RoleFacts;
}

export type Tally = keyof Facts;

export const TALLIES: readonly Tally[] = ['grants', 'readers', 'secrets', 'roles'];

/** One tally of one namespace. */
export interface TallyRef<T extends Tally = Tally> {
  readonly tally: T;
  readonly namespaceId: string;
}

/** Where a request is counted. */
export interface Use<T extends Tally = Tally> extends TallyRef<T> {
  /** The mount, secret or policies that it is about. A full tally drops rows of its largest subject. */
  readonly subject: string;
  readonly facts: Facts[T];
}

/** A day, and the counts of that day and of those that follow it. */
type Run = readonly [firstDay: number, ...counts: number[]];

export interface RowCounts {
  readonly firstMs: number;
  readonly lastMs: number;
  /** In ascending order. */
  readonly runs: readonly Run[];
}

export interface TallyRow<T extends Tally = Tally> extends Pick<Use<T>, 'subject' | 'facts'>, RowCounts {}

/** The subjects of a tally. The first part of a secret's subject is the accessor of its mount. */
export const subjectOf = (...parts: readonly string[]): string => parts.join('\n');
export const partsOf = (subject: string): readonly string[] => subject.split('\n');

/** Adds up rows with the same facts. @returns undefined if they have no request since `firstDay` */
export function sumCounts(rows: readonly RowCounts[], firstDay: number): RowCounts | undefined {
  const [first] = rows;
  if (rows.length === 1 && (first?.runs[0]?.[0] ?? 0) >= firstDay) return first;
  const countsByDay = new Map<number, number>();
  let [firstMs, lastMs] = [Infinity, 0];
  for (const row of rows) {
    firstMs = Math.min(firstMs, row.firstMs);
    lastMs = Math.max(lastMs, row.lastMs);
    for (const run of row.runs)
      for (let index = 1; index < run.length; index++) {
        const day = run[0] + index - 1;
        if (day >= firstDay) countsByDay.set(day, (countsByDay.get(day) ?? 0) + (run[index] ?? 0));
      }
  }
  if (countsByDay.size === 0) return undefined;

  const runs: [number, ...number[]][] = [];
  for (const [day, count] of [...countsByDay].sort(([one], [other]) => one - other)) {
    const run = runs.at(-1);
    if (run && run[0] + run.length - 1 === day) run.push(count);
    else runs.push([day, count]);
  }
  return { firstMs, lastMs, runs };
}

/** The requests of the days that a period touches. @returns undefined if none of them can lie in the period */
export function countWithin(
  row: RowCounts,
  startMs: number,
  endMs: number,
): Pick<UsageGroup, 'count' | 'lastMs'> | undefined {
  if (row.lastMs < startMs || row.firstMs > endMs) return undefined;
  const [startDay, endDay] = [dayOf(startMs), dayOf(endMs)];
  let count = 0;
  let lastDay = 0;
  for (const run of row.runs)
    for (let index = 1; index < run.length; index++) {
      const day = run[0] + index - 1;
      if (day < startDay || day > endDay) continue;
      count += run[index] ?? 0;
      lastDay = day;
    }
  return count === 0 ? undefined : { count, lastMs: Math.min(row.lastMs, endMs, (lastDay + 1) * DAY_MS - 1) };
}
