export * from './core-part.ts';
export * from './served-paths.ts';
