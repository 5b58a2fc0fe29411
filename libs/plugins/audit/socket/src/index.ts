export * from './socket.audit.ts';
export * from './socket.module.ts';
