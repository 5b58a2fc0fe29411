export * from './azure.destination.ts';
export * from './azure.module.ts';
