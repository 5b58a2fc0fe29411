export * from './pki.engine.ts';
export * from './pki.module.ts';
