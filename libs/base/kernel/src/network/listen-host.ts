/**
 * The `host` to pass to `server.listen`. For the IPv6 wildcard it is undefined: Node then binds `::` where it can, and
 * `0.0.0.0` on a machine without IPv6, as Go does.
 */
export const listenHost = (host: string): string | undefined => (/^(0*:[0:]*)?$/.test(host) ? undefined : host);
