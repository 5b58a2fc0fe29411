export { managedKeys } from './managed-keys.part.ts';
export { lostManagedKeyRecords } from './records.ts';
export type { ManagedKeyService } from './managed-key-service.ts';
