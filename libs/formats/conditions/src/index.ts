export * from './parse-condition.ts';
