export * from './audit-records.ts';
export * from './audit-service.ts';
export * from './audit.path.ts';
export * from './audit.part.ts';
export { CHAINS_MAX, bounded, emptyCoverage, servingPeriods, withCluster, withNode } from './chain/coverage-changes.ts';
export { readCoverage } from './chain/coverage-store.ts';
export { isJsonx, isTrue } from './device-options.ts';
export { routingGaps } from './device-routing.ts';
