export { EXPIRY_INDEXED_RECORD } from './expiry/expiry-monitor.ts';
export * from './recover.path.ts';
export * from './secrets-service.ts';
export * from './secrets.part.ts';
export { readersOf } from './secret-usage.ts';
