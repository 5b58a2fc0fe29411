export { EXPIRY_INDEXED_RECORD } from './expiry/expiry-monitor.ts';
export * from './recover.path.ts';
export * from './secrets-service.ts';
export * from './secrets.part.ts';
export type { Wanted } from './search.ts';
export { search } from './search.ts';
export { secretPlaceOf } from './secret-place.ts';
export type { Reach } from './sight.ts';
export { Sight, allows } from './sight.ts';
