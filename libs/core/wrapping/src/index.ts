export * from './wrapping-service.ts';
export * from './wrapping.path.ts';
export * from './wrapping.part.ts';
export * from './control-group.part.ts';
export type { ReviewDeps } from './review.path.ts';
