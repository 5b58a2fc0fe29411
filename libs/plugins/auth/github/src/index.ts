export * from './github.engine.ts';
export * from './github.module.ts';
