export * from './scep.engine.ts';
export * from './scep.module.ts';
