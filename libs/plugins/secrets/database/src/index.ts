export * from './database.engine.ts';
export * from './database.module.ts';
export { credentialFault } from './credential-faults.ts';
export { DRIVERS } from './drivers.ts';
