export * from './cert.engine.ts';
export * from './cert.module.ts';
