export * from './wrapping-service.ts';
export * from './wrapping.path.ts';
export * from './wrapping.part.ts';
export * from './control-group.part.ts';
export type { ControlGroups } from './control-group.path.ts';
export type { PendingRequestDeps } from './pending-requests.path.ts';
