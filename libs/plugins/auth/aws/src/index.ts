export * from './aws.engine.ts';
export * from './aws.module.ts';
