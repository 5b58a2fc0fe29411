export * from './environment.ts';
export * from './process-tree.ts';
export * from './signals.ts';
export * from './start-program.ts';
