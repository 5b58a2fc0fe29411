export * from './github.destination.ts';
export * from './github.module.ts';
