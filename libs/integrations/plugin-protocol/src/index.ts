export type { Message, Received, Sent } from '@coffer/protobuf';
export * from './backend-service.ts';
export * from './database-service.ts';
export * from './handshake.ts';
export * from './host-services.ts';
export * from './process-services.ts';
export * from './rpc.ts';
export * from './tls-identity.ts';
