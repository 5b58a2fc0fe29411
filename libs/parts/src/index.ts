export * from './core-parts.ts';
export * from './make-parts.ts';
export * from './part-records.ts';
export * from './part-sequence.ts';
export {
  BLOCKED_LOGINS,
  entitiesByAlias,
  entityAliases,
  entityByName,
  entityKey,
  entityOfToken,
  groupKey,
  membershipOf,
  wasDeletedByDirectory,
  wasDisabledKey,
} from '@coffer/core-identity';
export type { BlockedLogins } from '@coffer/core-identity';
export { tokenRecords } from '@coffer/core-tokens';
export { policyDeletionCheck, policyKeys, writablePrefixes } from '@coffer/core-policies';
