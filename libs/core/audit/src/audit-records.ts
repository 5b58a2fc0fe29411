import { BarrierError } from '@coffer/barrier';
import { CLUSTER_RECORD, changedBelow, parseClusterRecord } from '@coffer/core-records';
import type { AuditDeviceRecord, ClusterRecord } from '@coffer/core-api';
import { decodeUtf8 } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';

/** Each device has a record of its own here, `core/audit/<path>`, for programs that know no list of them. */
export const AUDIT_RECORDS = 'core/audit/';
export const HEADERS_RECORD = 'core/audit-headers';

/** Header names in lower case, and whether their values are hashed. */
export type AuditedHeaders = Readonly<Record<string, { readonly hmac: boolean }>>;

/** Audited until an operator changes the list, as in Vault. */
export const DEFAULT_HEADERS: AuditedHeaders = Object.freeze({
  'correlation-id': { hmac: false },
  'user-agent': { hmac: false },
  'x-correlation-id': { hmac: false },
});

const parseDevice = (bytes: Uint8Array): AuditDeviceRecord =>
  Object.freeze(JSON.parse(decodeUtf8(bytes)) as AuditDeviceRecord);
export const parseHeaders = (bytes: Uint8Array): AuditedHeaders =>
  Object.freeze(JSON.parse(decodeUtf8(bytes)) as AuditedHeaders);

/** Whether a change of these keys may be one of the audit devices or headers. */
export const concernAudit = (keys: readonly string[]): boolean =>
  changedBelow(keys, AUDIT_RECORDS).length > 0 || keys.includes(HEADERS_RECORD) || keys.includes(CLUSTER_RECORD);

/** What the storage holds of the devices. */
export interface StoredDevices {
  /** Undefined: it is gone. */
  readonly cluster: ClusterRecord | undefined;
  /** By path, of the records of their own. */
  readonly alone: ReadonlyMap<string, AuditDeviceRecord>;
}

/** A record that somebody wrote into does not open: it counts as gone. @throws StorageError */
async function readRecord<T>(tx: Transaction, key: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> {
  try {
    return await tx.getParsed(key, parse);
  } catch (error) {
    if (error instanceof BarrierError && error.code === 'corrupt') return undefined;
    throw error;
  }
}

/** @throws StorageError */
export const readCluster = (tx: Transaction): Promise<ClusterRecord | undefined> =>
  readRecord(tx, CLUSTER_RECORD, parseClusterRecord);

/** All of one moment. @throws StorageError */
export async function readStoredDevices(tx: Transaction): Promise<StoredDevices> {
  const keys = await tx.keys({ from: AUDIT_RECORDS, to: `${AUDIT_RECORDS}\u{10ffff}` });
  const records = await Promise.all(keys.map((key) => readRecord(tx, key, parseDevice)));
  return { cluster: await readCluster(tx), alone: byPath(records.filter((record) => record !== undefined)) };
}

export const byPath = (records: readonly AuditDeviceRecord[]): ReadonlyMap<string, AuditDeviceRecord> =>
  new Map(records.map((record) => [record.path, record]));

/** The one of the greater revision; the first where they are alike. */
export function newerOf(
  first: ClusterRecord | undefined,
  second: ClusterRecord | undefined,
): ClusterRecord | undefined {
  const revisionOf = (record: ClusterRecord | undefined): number => record?.auditDevices?.revision ?? -1;
  return first && revisionOf(first) >= revisionOf(second) ? first : (second ?? first);
}
