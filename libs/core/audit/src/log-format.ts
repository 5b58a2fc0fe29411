/* The format of a log, for threads that read one and need not load the audit service. */
export { inertJson } from './audit-line.ts';
export type { ChainField } from './chain/chain-field.ts';
export { JSON_FIELD, chainFieldOf, isAuthentic } from './chain/chain-field.ts';
export { ChainKey, chainKeysOf, deriveChainKeys } from './chain/chain-key.ts';
export { HashChain } from './chain/hash-chain.ts';
export { OWN_REASONS, REFUSALS } from './own-reasons.ts';
