export { sync } from './sync.part.ts';
export type { SyncService } from './sync-service.ts';
export * from './secrets-sync.ts';
