import { parseUrl } from '@coffer/kernel';

/** Where to listen or to dial. An IPv6 address is without its brackets. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Reads a cluster address (`https://10.0.0.1:8201`, or without the scheme). @throws RangeError */
export function endpointOf(clusterAddress: string): Endpoint {
  const endpoint = parseEndpoint(clusterAddress);
  if (endpoint === undefined) throw new RangeError('expected a cluster address such as https://10.0.0.1:8201');
  return endpoint;
}

/** Like `endpointOf`, but undefined for a malformed address. */
export function parseEndpoint(clusterAddress: string): Endpoint | undefined {
  const url = parseUrl(clusterAddress.includes('://') ? clusterAddress : `https://${clusterAddress}`);
  if (url === undefined || url.hostname === '') return undefined;
  return { host: url.hostname.replace(/^\[|\]$/g, ''), port: url.port === '' ? 443 : Number(url.port) };
}

/** Reads `host:port`; without a host (`:8201`) it stands for every address. @throws RangeError */
export function listenEndpoint(listenAddress: string): Endpoint {
  const match = /^(?:\[([^\]]*)\]|([^:]*)):(\d{1,5})$/.exec(listenAddress);
  const port = Number(match?.[3]);
  if (match === null || port > 65_535)
    throw new RangeError('expected a listen address such as 0.0.0.0:8201 or [::]:8201');
  return { host: match[1] ?? (match[2] === undefined || match[2] === '' ? '::' : match[2]), port };
}
