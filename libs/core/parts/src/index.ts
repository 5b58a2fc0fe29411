export * from './core-parts.ts';
export * from './make-parts.ts';
export * from './part-sequence.ts';
export { lostCoreRecords } from './lost-writes/core-records.ts';
export { DerivedTokens } from './lost-writes/derived-tokens.ts';
export { policyDeletionCheck } from '@coffer/core-policies';
