export * from './activity-service.ts';
export * from './activity.part.ts';
