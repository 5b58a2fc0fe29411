export * from './radius.engine.ts';
export * from './radius.module.ts';
