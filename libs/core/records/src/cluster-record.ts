import type { ClusterRecord } from '@coffer/core-api';

export const CLUSTER_RECORD = 'core/cluster/info';

const decoder = new TextDecoder();

export const parseClusterRecord = (bytes: Uint8Array): ClusterRecord =>
  Object.freeze(JSON.parse(decoder.decode(bytes)) as ClusterRecord);
