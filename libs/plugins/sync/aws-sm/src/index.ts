export * from './aws.destination.ts';
export * from './aws.module.ts';
