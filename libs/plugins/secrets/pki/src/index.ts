export { invalidOidsOf } from './issuing/role.ts';
export { unknownUsageField } from './issuing/usages.ts';
export * from './pki.engine.ts';
export * from './pki.module.ts';
