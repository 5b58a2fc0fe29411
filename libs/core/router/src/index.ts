export * from './mount-router.ts';
export * from './router.part.ts';
export * from './mount-prefix.ts';
export * from './namespace-open.ts';
export * from './namespace-paths.ts';
export * from './path-field.ts';
