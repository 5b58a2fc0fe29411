import { isIPv6 } from 'node:net';

/** A URL's `hostname` as sockets take it: an IPv6 literal loses its brackets. */
export const bareHost = (host: string): string => host.replace(/^\[(.*)\]$/, '$1');

/** `host:port`, with brackets around an IPv6 literal. */
export const hostAndPort = (host: string, port: number): string =>
  `${isIPv6(host) ? `[${host}]` : host}:${String(port)}`;
