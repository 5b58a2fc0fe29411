export { serveSocket } from './serve-socket.ts';
export type { OpenSocket, SocketAccess } from './serve-socket.ts';
