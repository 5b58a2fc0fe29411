import type { ClusterRecord } from '@coffer/core-api';
import { decodeUtf8Lossy } from '@coffer/kernel';

export const CLUSTER_RECORD = 'core/cluster/info';

export const parseClusterRecord = (bytes: Uint8Array): ClusterRecord =>
  Object.freeze(JSON.parse(decodeUtf8Lossy(bytes)) as ClusterRecord);
