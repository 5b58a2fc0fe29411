export * from './core-parts.ts';
export * from './make-parts.ts';
export * from './part-records.ts';
export * from './part-sequence.ts';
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
