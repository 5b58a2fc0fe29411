import { apiPath } from '@coffer/kubernetes-api';
import { RequestError } from '@coffer/sdk';
import { decodeJwt } from 'jose';
import type { JWTPayload } from 'jose';
import type { Cluster } from './cluster.ts';

export interface AccountToken {
  /** Secret. */
  readonly token: string;
  /** As the cluster has decided: it may live longer or shorter than was asked for. */
  readonly ttlSeconds: number;
}

/** Has the API server make a token for a service account. @throws RequestError */
export async function requestToken(
  cluster: Cluster,
  account: { readonly namespace: string; readonly name: string },
  wish: { readonly ttlSeconds: number; readonly audiences: readonly string[] },
  signal: AbortSignal,
): Promise<AccountToken> {
  const { namespace, name } = account;
  const spec = { audiences: wish.audiences, expirationSeconds: wish.ttlSeconds };
  const doing = `failed to create a service account token for ${namespace}/${name}`;
  const answer = await cluster.ask(doing, {
    method: 'POST',
    path: apiPath`/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec },
    signal,
  });
  const { token } = (answer.status ?? {}) as { readonly token?: unknown };
  if (typeof token !== 'string') throw new RequestError('outside-failed', `${doing}: the response has no token`);
  return { token, ttlSeconds: lifetimeOf(token) ?? wish.ttlSeconds };
}

/** By its own claims, since the clock of the cluster may be another. */
function lifetimeOf(token: string): number | undefined {
  const { iat, exp } = claimsOf(token);
  return iat === undefined || exp === undefined ? undefined : Math.floor(exp - iat);
}

/** The claims of a token, which is not verified. */
export function claimsOf(token: string): JWTPayload {
  try {
    return decodeJwt(token);
  } catch {
    // A cluster may have tokens of another form.
    return {};
  }
}
