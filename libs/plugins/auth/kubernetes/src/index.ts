export * from './kubernetes.engine.ts';
export * from './kubernetes.module.ts';
