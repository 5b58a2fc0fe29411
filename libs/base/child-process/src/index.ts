export * from './environment.ts';
export * from './process-tree.ts';
export * from './replace-process.ts';
export * from './signal-monitor.ts';
export * from './signals.ts';
export * from './start-program.ts';
