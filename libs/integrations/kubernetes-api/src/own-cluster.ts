import type { NodeIdentity } from '@coffer/sdk';
import { serverUrl } from './api-address.ts';

/** What Kubernetes tells each pod of the API server of its cluster. */
const NAMES = ['KUBERNETES_SERVICE_HOST', 'KUBERNETES_SERVICE_PORT_HTTPS'] as const;

export type Environment = Readonly<Record<string, string | undefined>>;

/** Variables that are not set: none in a pod. */
export const missingVariables = (environment: Environment): readonly string[] =>
  NAMES.filter((name) => !environment[name]);

/** URL of the API server of the own cluster; '' outside of a pod. */
export function ownClusterUrl(environment: Environment): string {
  const [host, port] = NAMES.map((name) => environment[name]);
  if (!host || !port) return '';
  return `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/**
 * Whether the token of the pod that this runs in may go to an API server that a mount names.
 *
 * @param nodeIdentity of the mount's `SystemView`
 * @param host a URL, or `host:port`; '' for the own cluster
 */
export function mayHavePodToken(nodeIdentity: NodeIdentity, host: string, environment: Environment): boolean {
  if (nodeIdentity !== 'own-places') return nodeIdentity === 'anywhere';
  const own = ownClusterUrl(environment);
  return own !== '' && (host === '' || new URL(serverUrl(host)).href === new URL(own).href);
}
