export * from './acme.engine.ts';
export * from './acme.module.ts';
