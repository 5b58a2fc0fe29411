/** A host as it is written in a URL or before a port: an IPv6 address gets brackets, unless it has them. */
export const urlHost = (host: string): string => (/^[^[]*:.*:/.test(host) ? `[${host}]` : host);
