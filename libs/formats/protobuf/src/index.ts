export * from './field-types.ts';
export * from './message.ts';
export * from './timestamp.ts';
