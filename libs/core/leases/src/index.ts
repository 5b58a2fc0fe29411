export * from './lease-service.ts';
export * from './leases.path.ts';
export * from './leases.part.ts';
export { leaseIdOfKey } from './records.ts';
export * as leaseRecords from './records.ts';
export { readLease } from './read-lease.ts';
export { putLease } from './lease-writer.ts';
export * from './renewals.ts';
