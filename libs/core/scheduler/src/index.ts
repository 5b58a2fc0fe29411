export * from './due-index.ts';
export * from './due-queue.ts';
