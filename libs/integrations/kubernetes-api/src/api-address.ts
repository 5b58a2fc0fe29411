import { parseUrl } from '@coffer/kernel';

/** For one call to an API server, retries included. */
export const TIMEOUT_MS = 10_000;
export const RETRIES_MAX = 4;

/** @param host a URL, or `host:port` */
export const serverUrl = (host: string): string =>
  (/^https?:\/\//i.test(host) ? host : `https://${host}`).replace(/\/+$/, '');

/** Whether this is the cluster-internal address of the pod's API server, which no forward proxy can reach. */
export function isInCluster(host: string, environment: Readonly<Record<string, string | undefined>>): boolean {
  const own = environment['KUBERNETES_SERVICE_HOST'];
  const name = parseUrl(serverUrl(host))?.hostname ?? '';
  if (!own) return false;
  return name === own || name === `[${own}]` || /^kubernetes(\.default(\.svc(\.cluster\.local\.?)?)?)?$/.test(name);
}
