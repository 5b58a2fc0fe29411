import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../api/ask.ts';

/** Where the one import of the cluster is. Root tokens alone may go there. */
export const IMPORT_JOB = 'sys/import-job';

export type ImportState =
  'none' | 'reading' | 'locked' | 'surveying' | 'ready' | 'running' | 'done' | 'verifying' | 'verified' | 'failed';

/** Things of one kind that do not come along. */
interface Remainder {
  readonly what: string;
  readonly count: number;
  readonly why: string;
  readonly remedy?: string;
}

export interface ImportPart {
  readonly name: string;
  /** When it came along before. */
  readonly came_at: string | null;
  readonly skipped?: boolean;
  readonly changes?: Readonly<Record<'create' | 'update' | 'delete', number>> | null;
  readonly conflicts?: readonly { readonly object: string; readonly reason: string }[];
  readonly comes: Readonly<Record<string, number>>;
  readonly stays: readonly Remainder[];
  readonly unneeded: readonly Remainder[];
}

export interface ImportResult {
  readonly name: string;
  readonly made: number;
  readonly updated?: number;
  readonly deleted?: number;
  readonly there: number;
  readonly refused: number;
  readonly failures: readonly { readonly path: string; readonly reason: string }[];
  /** The number of warnings; `warnings` has the first ones. */
  readonly warned?: number;
  readonly warnings?: readonly { readonly object: string; readonly message: string }[];
}

export interface ReportTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
  /** How many more there are than `rows` has. */
  readonly omitted?: number;
}

/** `sys/import-job`. An active node of an earlier release leaves the optional fields out. */
export interface ImportJob {
  readonly state: ImportState;
  /** `snapshot`, or the address of a server. */
  readonly source: string;
  readonly begun_at: string | null;
  readonly begun_by: string;
  readonly received_bytes: number;
  readonly keys_needed: number;
  readonly error: string;
  readonly parts: readonly ImportPart[];
  readonly current: { readonly name: string; readonly count: number } | null;
  readonly results: readonly ImportResult[];
  /** `results` are those of a dry run. */
  readonly dry_run?: boolean;
  /** The job is a verification. */
  readonly verifies?: boolean;
  readonly verification?: {
    readonly result: 'passed' | 'different' | 'incomplete';
    readonly tables: readonly ReportTable[];
  } | null;
}

declare module '../api/ask.ts' {
  interface Answers {
    'GET sys/import-job': { readonly data: ImportJob };
    'DELETE sys/import-job': undefined;
    'POST sys/import-job/snapshot': undefined;
    'POST sys/import-job/server': undefined;
    'POST sys/import-job/keys': undefined;
    'POST sys/import-job/run': undefined;
    'POST sys/import-job/verify': undefined;
    'POST sys/import-job/verify-audit-log': undefined;
  }
}

const OVER: ReadonlySet<ImportState> = new Set(['none', 'done', 'verified', 'failed']);

export const isUnderWay = ({ state }: ImportJob): boolean => !OVER.has(state);

/** Often enough to watch it, in milliseconds. */
const WATCH_MS = 1000;
/** Somebody else may begin one. */
const LOOK_MS = 5000;

export const useImportJob = (): UseQueryResult<ImportJob> =>
  useQuery({
    queryKey: ['import-job'],
    queryFn: ({ signal }) => askData('GET sys/import-job', {}, { signal }),
    refetchInterval: ({ state: { data } }) => (data && isUnderWay(data) ? WATCH_MS : LOOK_MS),
  });

/** Resolves when the whole file is there, and can be opened. @throws ApiError */
export const sendSnapshot = (file: Blob): Promise<void> => ask('POST sys/import-job/snapshot', {}, { file });

export interface OldServer {
  readonly address: string;
  readonly token: string;
  /** PEM; '' for the authorities that the node knows. */
  readonly caCert: string;
}

/** @throws ApiError */
export const readServer = ({ address, token, caCert }: OldServer): Promise<void> =>
  ask('POST sys/import-job/server', { address, token, ca_cert: caCert });

/** @throws ApiError */
export const giveKeys = (keys: readonly string[]): Promise<void> => ask('POST sys/import-job/keys', { keys });

/** @throws ApiError */
export const takeOver = (hold: boolean): Promise<void> => ask('POST sys/import-job/run', { hold });

/** @throws ApiError */
export const dryRun = (): Promise<void> => ask('POST sys/import-job/run', { hold: true, dry_run: true });

/** @throws ApiError */
export const verifyServer = ({ address, token, caCert }: OldServer): Promise<void> =>
  ask('POST sys/import-job/verify', { address, token, ca_cert: caCert });

/** Resolves when the whole log is evaluated. @throws ApiError */
export const verifyAuditLog = (file: Blob): Promise<void> => ask('POST sys/import-job/verify-audit-log', {}, { file });

/** @throws ApiError */
export const stopImport = (): Promise<void> => ask('DELETE sys/import-job');
