import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../api/ask.ts';
import type { Data } from '@coffer/api-types';

/** Where the one import of the cluster is. Root tokens alone may go there. */
export const IMPORT_JOB = 'sys/import-job';

export type ImportState = ImportJob['state'];

export type ImportPart = ImportJob['parts'][number];

export type ImportResult = ImportJob['results'][number];

export type ReportTable = Omit<NonNullable<ImportJob['verification']>['tables'][number], 'omitted'> & {
  readonly omitted?: number;
};

export type ImportJob = Data<'GET sys/import-job'>;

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
export async function sendSnapshot(file: Blob): Promise<void> {
  await ask('POST sys/import-job/snapshot', {}, { file });
}

export interface OldServer {
  readonly address: string;
  readonly token: string;
  /** PEM; '' for the authorities that the node knows. */
  readonly caCert: string;
}

/** @throws ApiError */
export async function readServer({ address, token, caCert }: OldServer): Promise<void> {
  await ask('POST sys/import-job/server', { address, token, ca_cert: caCert });
}

/** @throws ApiError */
export async function giveKeys(keys: readonly string[]): Promise<void> {
  await ask('POST sys/import-job/keys', { keys });
}

/** @throws ApiError */
export async function takeOver(): Promise<void> {
  await ask('POST sys/import-job/run', { hold: true });
}

/** @throws ApiError */
export async function dryRun(): Promise<void> {
  await ask('POST sys/import-job/run', { hold: true, dry_run: true });
}

/** @throws ApiError */
export async function verifyServer({ address, token, caCert }: OldServer): Promise<void> {
  await ask('POST sys/import-job/verify', { address, token, ca_cert: caCert });
}

/** Resolves when the whole log is evaluated. @throws ApiError */
export async function verifyAuditLog(file: Blob): Promise<void> {
  await ask('POST sys/import-job/verify-audit-log', {}, { file });
}

/** @throws ApiError */
export async function stopImport(): Promise<void> {
  await ask('DELETE sys/import-job');
}
