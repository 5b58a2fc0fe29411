/* What the audit logs say about the use of secrets and policies. Times are in milliseconds since 1970. */
import { field, schema } from '@coffer/sdk';
import type { FieldValues, Infer, NamespaceRef, Operation, RequestContext } from '@coffer/sdk';

/** Request fields of every usage report. */
export const USAGE_FIELDS = {
  start_time: field.time('Start of the period, in RFC 3339 or Unix seconds. Default: when the device was enabled.'),
  end_time: field.time('End of the period. Default: now.'),
  device: field.string('Audit device to search. Default: a device that writes to files.'),
};

/** Response fields of every usage report. */
export const USAGE_COVERAGE = {
  device: schema.string('The audit device that was searched.'),
  start_time: schema.string('Start of the period covered, in RFC 3339.'),
  end_time: schema.string('End of the period covered, in RFC 3339.'),
  complete: schema.bool('Whether the report is proven to include every request of the period.'),
  gaps: schema.strings('Why the report is incomplete.'),
};

export type UsagePeriod = FieldValues<typeof USAGE_FIELDS> & {
  /** Ends the search earlier than the request's deadline would. */
  readonly searchMsMax?: number;
};
export type UsageCoverage = Infer<typeof USAGE_COVERAGE>;

/** Which requests count. Plain data: it goes to other threads and nodes. */
export type UsageSelector =
  /** Authorized requests of tokens with a policy. */
  | { readonly type: 'policy'; readonly name: string; readonly namespaceId: string }
  /** Successful reads and writes. With `paths`, which are below the mount, only of these, and by client. */
  | {
      readonly type: 'secrets';
      readonly mountAccessors: readonly string[];
      readonly paths?: readonly string[];
      /** The device excludes fields, so a read without logged data counts too. */
      readonly mayLackData?: boolean;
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
  readonly tokenDigest?: string;
}

/** Recorded requests that are alike in all that a report looks at. It has no value of any parameter. */
export interface UsageGroup {
  readonly namespace: NamespaceRef;
  /** Within the namespace; for `secrets`, below the mount. */
  readonly path: string;
  readonly operation: Exclude<Operation, 'help'>;
  readonly client?: UsageClient | undefined;
  readonly mountAccessor?: string;
  readonly version?: number | undefined;
  /** Names of the parameters; undefined if the log does not show them all. */
  readonly parameters?: readonly string[] | undefined;
  readonly wrapTtlSeconds?: number | undefined;
  /** The log names the policy as one that granted them. */
  readonly wasGranted?: boolean;
  readonly count: number;
  readonly lastMs: number;
}

export interface UsageScan {
  /** The most recent first. */
  readonly groups: readonly UsageGroup[];
  readonly coverage: UsageCoverage;
}

/** Aggregates the audit logs of all nodes. */
export interface AuditUsage {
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
  /**
   * For the server's own work, on the active node: what all namespaces' requests since a time are known to have done.
   * It authorizes nothing, searches for 24 seconds at most, and finds nothing without a file device.
   */
  knownUsage(selector: UsageSelector, sinceMs: number, signal: AbortSignal): Promise<readonly UsageGroup[]>;
}
