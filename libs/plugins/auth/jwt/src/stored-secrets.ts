import { isDeepStrictEqual } from 'node:util';
import type { CredentialGuard } from '@coffer/sdk';
import type { ConfigFields } from './config.path.ts';
import type { Config } from './config.ts';

/** Where the provider is, and how it is verified. */
const serverOf = ({ discoveryUrl, discoveryCaPem, serverNames }: Config): unknown => [
  discoveryUrl,
  discoveryCaPem,
  serverNames,
];

/**
 * `wanted` with the stored secrets that it needs and the request left out.
 *
 * @throws RequestError where one would be used with another provider
 */
export function withStoredSecrets(wanted: Config, sent: ConfigFields, stored: Config, guard: CredentialGuard): Config {
  const kept = <T>(field: string, secret: T): T => {
    if (!isDeepStrictEqual(serverOf(wanted), serverOf(stored)))
      guard({ credential: field, change: 'oidc_discovery_url or its TLS verification changes' });
    return secret;
  };
  const keepsSecret = sent.oidc_client_secret === undefined && wanted.clientId !== '' && stored.clientSecret !== '';
  const { gsuite_service_account: account } = stored.provider;
  const keepsAccount =
    account !== undefined &&
    wanted.provider.provider === stored.provider.provider &&
    wanted.provider.gsuite_service_account === undefined;
  return {
    ...wanted,
    ...(keepsSecret && { clientSecret: kept('oidc_client_secret', stored.clientSecret) }),
    ...(keepsAccount && {
      provider: { ...wanted.provider, gsuite_service_account: kept('gsuite_service_account', account) },
    }),
  };
}
