export * from './nomad.engine.ts';
export * from './nomad.module.ts';
