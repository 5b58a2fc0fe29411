export { ApiServer, ApiServers, apiPath } from './api-server.ts';
export type { ApiRequest } from './api-server.ts';
export { NodeConnection } from './node-connection.ts';
export { mayHavePodToken, missingVariables, ownClusterUrl } from './own-cluster.ts';
export type { Environment } from './own-cluster.ts';
export { PodFiles } from './pod-files.ts';
