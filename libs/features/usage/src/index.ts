export * from './usage.part.ts';
export type { UsageService } from './usage-service.ts';
export { readersOf } from './secret-usage.ts';
export * from './usage-reports.ts';
