export * from './usage.part.ts';
export type { UsageService } from './usage-service.ts';
