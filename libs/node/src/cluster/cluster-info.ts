import type { AesGcmBarrier } from '@coffer/barrier';
import { CLUSTER_RECORD, encodeJson, parseClusterRecord } from '@coffer/core-records';
import type { ClusterRecord } from '@coffer/core-api';
import type { MaybePromise } from '@coffer/kernel';
import { writeRecord } from '../write-record.ts';

/** What a cluster is called; chosen when it is initialised. */
export type ClusterInfo = Pick<ClusterRecord, 'id' | 'name'>;

export const readClusterInfo = (barrier: AesGcmBarrier): MaybePromise<ClusterInfo | undefined> =>
  barrier.getParsed(CLUSTER_RECORD, parseClusterRecord);

/** On the active node. @throws RequestError `standby`; StorageError */
export const writeClusterInfo = (parts: Parameters<typeof writeRecord>[0], info: ClusterInfo): Promise<void> =>
  writeRecord(parts, CLUSTER_RECORD, encodeJson(info));
