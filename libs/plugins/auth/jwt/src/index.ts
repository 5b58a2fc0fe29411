export * from './jwt.engine.ts';
export * from './jwt.module.ts';
