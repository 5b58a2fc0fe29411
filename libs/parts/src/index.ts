export * from './core-parts.ts';
export * from './make-parts.ts';
export * from './part-sequence.ts';
export { isDerivedRecord, lostCoreRecords } from './lost-writes/core-records.ts';
export {
  entitiesByAlias,
  entityAliases,
  entityByName,
  entityKey,
  entityOfToken,
  groupKey,
  wasDeletedByDirectory,
  wasDisabledKey,
} from '@coffer/core-identity';
export { tokenRecords } from '@coffer/core-tokens';
export { policyDeletionCheck, policyKeys, writablePrefixes } from '@coffer/core-policies';
export { ENDED_TOKENS } from './lost-writes/ended-tokens.ts';
export { readLease } from './lost-writes/read-lease.ts';
export { BATCH_KEY_TYPE } from './lost-writes/tokens-and-leases.ts';
