export * from './api-error.ts';
export * from './client.ts';
export * from './details.ts';
export * from './exact-json.ts';
export * from './find-mount.ts';
export * from './response-codes.ts';
export type { Receiver } from './receive-messages.ts';
export { connectionProblemOf, isRetriable, openRequest } from './transmit.ts';
