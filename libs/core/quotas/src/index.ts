export * from './quota-service.ts';
export * from './quotas.part.ts';
export * from './tenant/tenant-quota-service.ts';
export * from './tenant/tenant-quotas.part.ts';
