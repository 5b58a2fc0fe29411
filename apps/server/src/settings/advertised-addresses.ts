import { ConfigError, renderAddress, renderClusterUrl, withScheme } from '@coffer/config';
import type { ServerConfig } from '@coffer/config';
import { parseUrl } from '@coffer/kernel';
import { splitAddress } from './server-flags.ts';
import type { ServerSettings } from './settings.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** `host:port`, with an IPv6 address in brackets. */
export const joinAddress = (host: string, port: number): string =>
  `${host.includes(':') ? `[${host}]` : host}:${String(port)}`;

/**
 * Where the cluster port listens, and where others are told to find this node: by the environment, the files, or the
 * first TCP listener.
 *
 * @throws ConfigError
 */
export function advertisedAddresses(
  config: ServerConfig,
  env: Environment,
): Pick<ServerSettings, 'apiAddress' | 'clusterAddress' | 'clusterListenAddress'> {
  const first = config.listeners.find(({ socket }) => !socket);
  const { host, port } = splitAddress(first?.address ?? '127.0.0.1:8200');
  const clusterListenAddress = first?.clusterAddress ?? joinAddress(host, port === 0 ? 0 : port + 1);
  // An IPv6 zone means nothing to another machine.
  const reachable = isWildcard(host) ? '127.0.0.1' : host.replace(/%.*/, '');
  const apiAddress = withScheme(
    urlOf(env, ['COFFER_API_ADDR', 'VAULT_API_ADDR', 'VAULT_REDIRECT_ADDR'], renderAddress) ??
      config.apiAddr ??
      joinAddress(reachable, port),
    first?.tls ? 'https' : 'http',
  );
  const cluster = splitAddress(clusterListenAddress);
  // As in Vault. Not with Raft, which has stored the address that a member had before.
  const usesApiHost = isWildcard(host) && isWildcard(cluster.host) && config.storage.kind !== 'raft';
  const apiHost = usesApiHost ? parseUrl(apiAddress)?.hostname.replace(/^\[|\]$/g, '') : undefined;
  const clusterAddress =
    urlOf(env, ['COFFER_CLUSTER_ADDR', 'VAULT_CLUSTER_ADDR'], renderClusterUrl) ??
    config.clusterAddr ??
    `https://${joinAddress(apiHost && !isWildcard(apiHost) ? apiHost : reachable, cluster.port)}`;
  return { clusterListenAddress, apiAddress, clusterAddress };
}

const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::';

/** Of the first variable that is set. */
function urlOf(env: Environment, names: readonly string[], render: typeof renderAddress): string | undefined {
  const name = names.find((one) => env[one]);
  if (name === undefined) return undefined;
  return render(env[name] ?? '', (reason) => new ConfigError(`environment variable ${name}`, undefined, reason));
}
