import type { ServerOptions } from 'node:http';

/** For mock servers. One that closes idle connections can reset a request that a stalled client has just sent. */
export const NO_IDLE_TIMEOUT: ServerOptions = { keepAliveTimeout: 0 };
