export * from './manual-clock.ts';
export * from './test-store.ts';
export * from './ask-paths.ts';
export * from './recording-store.ts';
export { OffsetClock } from './offset-clock.ts';
