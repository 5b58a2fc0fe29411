/* The daily tallies of what clients use. Times are in milliseconds since 1970. */
import { field, schema } from '@coffer/sdk';
import type { FieldValues, Infer, NamespaceRef, Operation, RequestContext } from '@coffer/sdk';

/** The days that a report covers by default. */
export const USAGE_DAYS = 90;

/** The address of a group of requests whose client has more addresses than a tally keeps apart. */
export const OTHER_ADDRESSES = 'other addresses';

/** Request fields of every usage report. */
export const USAGE_FIELDS = {
  start_time: field.time(`Start of the period, in RFC 3339 or Unix seconds. Default: ${String(USAGE_DAYS)} days ago.`),
  end_time: field.time('End of the period. Default: now.'),
  device: field.string('An audit device.', { noEffect: 'reports come from daily tallies, not from an audit device' }),
};

/** Response fields of every usage report. */
export const USAGE_COVERAGE = {
  start_time: schema.string('Start of the period covered, in RFC 3339. It is after the last gap.'),
  end_time: schema.string('End of the period covered, in RFC 3339.'),
  days: schema.int('Whole days between the two.'),
  complete: schema.bool('Whether the report includes every request of the period that was asked for.'),
  gaps: schema.strings('Why the report is incomplete.'),
};

export type UsagePeriod = Pick<FieldValues<typeof USAGE_FIELDS>, 'start_time' | 'end_time'> & {
  /** Its length without `start_time`. Default: `USAGE_DAYS`. */
  readonly defaultDays?: number;
};
export type UsageCoverage = Infer<typeof USAGE_COVERAGE>;

/** Which requests count. */
export type UsageSelector =
  /** Authorized requests of tokens with a policy. The coverage begins with its last change at the earliest. */
  | { readonly type: 'policy'; readonly name: string; readonly namespaceId: string; readonly modifiedMs: number }
  /** Successful reads and writes. With `paths`, which are below the mount, only of these. */
  | {
      readonly type: 'secrets';
      readonly mountAccessors: readonly string[];
      readonly paths?: readonly string[];
      /** Reads are grouped by client. */
      readonly byClient: boolean;
    };

/** The caller of recorded requests. */
export interface UsageClient {
  readonly clientName?: string | undefined;
  readonly displayName: string;
  /** '' for none. */
  readonly entityId: string;
  readonly actorId?: string | undefined;
  readonly address: string;
  /** The token's own, and those of its entity. */
  readonly policies?: readonly string[];
  /** For a reader without an entity: distinguishes tokens, and reveals none. */
  readonly tokenDigest?: string | undefined;
}

/** Recorded requests that are alike in all that a report looks at. It has no value of any parameter. */
export interface UsageGroup {
  readonly namespace: NamespaceRef;
  /** Within the namespace; for `secrets`, below the mount. */
  readonly path: string;
  readonly operation: Exclude<Operation, 'help'>;
  readonly client?: UsageClient | undefined;
  readonly mountAccessor?: string | undefined;
  /** For `policy`: where that mount was, with its namespace. */
  readonly mountPoint?: string | undefined;
  /** Of a read by a client. */
  readonly version?: number | undefined;
  /** Of a write: its response named a version. That of a copy, a move or an import does not. */
  readonly isVersioned?: boolean;
  /** Names of the parameters; undefined if the tally does not have them all. */
  readonly parameters?: readonly string[] | undefined;
  readonly wrapTtlSeconds?: number | undefined;
  /** The policy was one of those that granted them. */
  readonly wasGranted?: boolean;
  /** Of all days (UTC) that the period touches. */
  readonly count: number;
  readonly lastMs: number;
}

/** For how long requests were counted within a period. In milliseconds. */
export interface ObservedTime {
  /** Since the tallies began, and a selected policy was last changed. */
  readonly totalMs: number;
  /** The same without its gaps. It is 0 if requests that were counted are missing, or cannot be evaluated. */
  readonly coveredMs: number;
}

export interface UsageScan {
  /** The most recent first. */
  readonly groups: readonly UsageGroup[];
  readonly coverage: UsageCoverage;
  readonly observed: ObservedTime;
}

/** Reports from the tallies of all nodes and sites. */
export interface UsageReports {
  /**
   * On the active node, for the request's namespace and those below it. Each tenant has one report at a time.
   *
   * @throws RequestError `permission-denied` unless the caller may search the audit log; `bad-request`, `overloaded`
   */
  report<T>(
    context: RequestContext,
    period: UsagePeriod,
    selector: UsageSelector,
    evaluate: (scan: UsageScan) => Promise<T>,
  ): Promise<T>;
  /** For the server's own work: the requests of all namespaces. It authorizes nothing. @throws StorageError */
  knownUsage(selector: UsageSelector, period: UsagePeriod): Promise<UsageScan>;
}

declare module '@coffer/core-api' {
  interface KnownParts {
    readonly usage: UsageReports;
  }
}
