import { readJson } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { RequestError } from '@coffer/sdk';

/** What an OpenID provider says of itself (OpenID Connect Discovery 1.0, section 3; RFC 8628, section 4). */
export interface IssuerMetadata {
  readonly issuer: string;
  readonly keysUrl: string;
  readonly authorizationUrl?: string;
  readonly tokenUrl?: string;
  readonly userInfoUrl?: string;
  readonly deviceUrl?: string;
  /** Whether its endpoints want the secret of a client in the body, and not in a header. */
  readonly secretInBody: boolean;
}

/**
 * Asks an issuer what it says of itself.
 *
 * @param url its name, which is the beginning of the address of the document
 * @throws RequestError `outside-failed`, also where it gives another name: then its tokens are of somebody else
 */
export async function discoverIssuer(url: string, client: HttpClient): Promise<IssuerMetadata> {
  const address = `${url.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const said = readJson(await client.send({ url: address, followsRedirects: true }), address);
  const textOf = (name: string): string | undefined => {
    const value = said[name];
    return typeof value === 'string' && value !== '' ? value : undefined;
  };
  const [issuer, keysUrl] = [textOf('issuer'), textOf('jwks_uri')];
  if (issuer !== url)
    throw new RequestError(
      'outside-failed',
      `issuer did not match the returned issuer, expected ${JSON.stringify(url)} got ${JSON.stringify(issuer ?? '')}`,
    );
  if (keysUrl === undefined) throw new RequestError('outside-failed', `${address} names no jwks_uri`);
  const optional = {
    authorizationUrl: textOf('authorization_endpoint'),
    tokenUrl: textOf('token_endpoint'),
    userInfoUrl: textOf('userinfo_endpoint'),
    deviceUrl: textOf('device_authorization_endpoint'),
  };
  const named = Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== undefined));
  const { token_endpoint_auth_methods_supported: methods } = said;
  const secretInBody = Array.isArray(methods) && !methods.includes('client_secret_basic');
  return { issuer, keysUrl, ...named, secretInBody };
}
