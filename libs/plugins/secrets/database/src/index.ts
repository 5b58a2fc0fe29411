export * from './database.engine.ts';
export * from './database.module.ts';
export { DRIVERS } from './drivers.ts';
