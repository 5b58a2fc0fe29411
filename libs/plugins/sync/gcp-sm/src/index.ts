export * from './google.destination.ts';
export * from './google.module.ts';
