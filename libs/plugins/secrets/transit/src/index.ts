export * from './transit.engine.ts';
export * from './transit.module.ts';
