export * from './activity-service.ts';
export * from './activity.part.ts';
export * from './usage/usage.part.ts';
export type { UsageService } from './usage/usage-service.ts';
