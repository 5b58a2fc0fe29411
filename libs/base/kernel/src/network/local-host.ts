const LOCAL = /^(localhost|127\.\d+\.\d+\.\d+|\[?::1\]?)$/;

/** Whether a host, as it stands in a URL, is this very machine: nobody is on the way to it. */
export const isLocalHost = (host: string): boolean => LOCAL.test(host);

/**
 * Whether a password or token may go to a server only over verified TLS, unless the configuration states another mode.
 * That holds for every server but one on this machine.
 *
 * @param host a name, an address, or the path of a Unix socket
 */
export function needsVerifiedTls(host: string): boolean {
  const isSocket = host.startsWith('/');
  return !isSocket && !isLocalHost(host.toLowerCase());
}
