import {
  AwsClient,
  ExternalAccountAuthorizedUserClient,
  IdentityPoolClient,
  Impersonated,
  JWT,
  PluggableAuthClient,
  UserRefreshClient,
} from 'google-auth-library';
import type { AuthClient, OAuth2ClientOptions } from 'google-auth-library';
import { assertNever } from '@coffer/kernel';
import type { AccessToken, SendTokenRequest } from '../cloud-client.ts';
import type { CredentialsFile } from './credentials-file.ts';

/** Impersonation needs this scope, and it includes Cloud KMS. */
const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];

/**
 * A new access token by Google's library, which is loaded with this file.
 *
 * @throws the library's errors, which hold the request and its credentials
 */
export async function libraryToken(file: CredentialsFile, send: SendTokenRequest): Promise<AccessToken> {
  // `send` chooses the proxy.
  const client = clientFor(file, { transporterOptions: { fetchImplementation: fetchBy(send), noProxy: [/./] } });
  const { token, res } = await client.getAccessToken();
  if (!token) throw new Error('missing from the response');
  const { expiry_date: endMs } = { ...(res?.data as { readonly expiry_date?: number }), ...client.credentials };
  // One without a known expiry is not cached.
  return { text: token, endMs: endMs ?? 0 };
}

function clientFor(file: CredentialsFile, options: Pick<OAuth2ClientOptions, 'transporterOptions'>): AuthClient {
  const text = (name: string): string => String(file[name]);
  switch (file.type) {
    case 'external_account': {
      const source = (file['credential_source'] ?? {}) as Readonly<Record<string, unknown>>;
      const Client = source['environment_id']
        ? AwsClient
        : source['executable']
          ? PluggableAuthClient
          : IdentityPoolClient;
      const client = new Client({ ...file, ...options, scopes: SCOPES } as never);
      // The library gives the token exchange a transporter of its own, which would bypass `send`.
      client['stsCredential']['transporter'] = client.transporter;
      return client;
    }
    case 'external_account_authorized_user':
      return new ExternalAccountAuthorizedUserClient({ ...file, ...options } as never);
    case 'authorized_user':
      return new UserRefreshClient({
        ...options,
        clientId: text('client_id'),
        clientSecret: text('client_secret'),
        refreshToken: text('refresh_token'),
        ...(file['token_uri'] ? { endpoints: { oauth2TokenUrl: text('token_uri') } } : {}),
      });
    case 'service_account':
      return new JWT({ ...options, email: text('client_email'), key: text('private_key'), scopes: SCOPES });
    case 'impersonated_service_account': {
      const url = new URL(text('service_account_impersonation_url'));
      return new Impersonated({
        ...options,
        sourceClient: clientFor(file['source_credentials'] as CredentialsFile, options),
        endpoint: url.origin,
        targetPrincipal: /([^/]+):generateAccessToken$/.exec(url.pathname)?.[1] ?? '',
        targetScopes: SCOPES,
        delegates: (file['delegates'] ?? []) as string[],
      });
    }
    default:
      return assertNever(file.type, 'type of credentials');
  }
}

/** Gives the library's requests the proxy, the timeout and the size limit of all others. It retries by itself. */
const fetchBy =
  (send: SendTokenRequest): typeof fetch =>
  async (url, { method = 'GET', headers = {}, body = null } = {}) => {
    const request = new Request(url, { method, headers, body });
    const response = await send({
      url: request.url,
      method,
      headers: Object.fromEntries(request.headers),
      ...(body === null ? {} : { body: await request.text() }),
      idempotent: false,
    });
    const type = { 'content-type': response.headers['content-type'] ?? 'text/plain' };
    return new Response(Buffer.from(response.body).toString() || null, { status: response.status, headers: type });
  };
