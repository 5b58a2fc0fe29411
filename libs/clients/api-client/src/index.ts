export * from './api-error.ts';
export * from './client.ts';
export * from './details.ts';
export * from './exact-json.ts';
export * from './find-mount.ts';
export type { Receiver } from './receive-messages.ts';
export { isRetriable, openRequest } from './transmit.ts';
