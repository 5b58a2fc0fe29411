export * from './spiffe.engine.ts';
export * from './spiffe.module.ts';
