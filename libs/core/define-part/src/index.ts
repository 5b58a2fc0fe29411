export * from './core-part.ts';
export * from './define-core-path.ts';
export * from './served-paths.ts';
export type { ServedWork } from './served-work.ts';
