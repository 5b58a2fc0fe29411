export * from './consul.engine.ts';
export * from './consul.module.ts';
