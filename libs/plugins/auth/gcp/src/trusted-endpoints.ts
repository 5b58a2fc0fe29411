import { badRequest, parseUrl } from '@coffer/sdk';
import type { Api, Config } from './config.ts';

/** Requests to these carry the mount's access token. `api` serves public keys only. */
const AUTHENTICATED: readonly Api[] = ['iam', 'crm', 'compute'];

/** The APIs whose custom endpoints would give the mount's access token to somebody other than Google. */
export const foreignApis = ({ endpoints }: Config): readonly Api[] =>
  AUTHENTICATED.filter((api) => {
    const endpoint = endpoints[api];
    if (endpoint === undefined) return false;
    const url = parseUrl(endpoint);
    return url?.protocol !== 'https:' || !url.hostname.endsWith('.googleapis.com');
  });

/**
 * Only the holder of a key may send its access tokens elsewhere. Whoever writes the configuration holds neither the
 * server's identity nor a federated one.
 *
 * @throws RequestError `bad-request`
 */
export function requireTrustedEndpoints(config: Config): void {
  const [api] = config.key ? [] : foreignApis(config);
  if (api)
    throw badRequest(
      `custom_endpoint: ${api} must be an https URL under googleapis.com unless credentials is set: the access token of the server or of a federated identity is only sent to Google`,
    );
}
