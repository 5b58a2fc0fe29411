import { RequestError, badRequest, identityTokenOf } from '@coffer/sdk';
import type { IdentityTokenSettings, MountContext } from '@coffer/sdk';
import type { CloudAccess } from '../cloud-client.ts';
import { googleAccess } from './credential-chain.ts';
import { federatedAccess } from './google-access.ts';
import type { GoogleService } from './google-access.ts';

const TOKEN_URL = 'https://oauth2.googleapis.com/token';

export interface GoogleMountSettings {
  readonly key?: Readonly<Record<'client_email' | 'private_key_id' | 'private_key', string>> | undefined;
  readonly identityToken: IdentityTokenSettings;
  /** The account that the mount impersonates with its identity token. */
  readonly serviceAccountEmail: string;
  /** Custom endpoints, which would receive the server's access token. */
  readonly endpoints?: object;
}

/** The service account that a mount's settings name; undefined if the mount acts as the server. */
export const configuredAccount = ({
  key,
  identityToken,
  serviceAccountEmail,
}: GoogleMountSettings): string | undefined =>
  key?.client_email ?? (identityToken.audience === '' ? undefined : serviceAccountEmail);

const unusable = (reason: string): Error => new RequestError('outside-failed', `credentials: ${reason}`);

/**
 * A mount's access: by its key, by identity federation, or else as the server.
 *
 * @throws RequestError if the mount has no credentials and may not use the server's
 */
export function googleMountAccess(
  target: GoogleService,
  { key, identityToken, serviceAccountEmail, endpoints = {} }: GoogleMountSettings,
  system: MountContext['system'],
  env: Readonly<Record<string, string | undefined>>,
): CloudAccess {
  const credentials = key && ({ ...key, type: 'service_account', token_uri: TOKEN_URL } as const);
  if (credentials) return googleAccess(target, { credentials, refuse: unusable }, {});
  if (identityToken.audience !== '')
    return federatedAccess(target.service, {
      audience: identityToken.audience,
      serviceAccountEmail,
      subjectToken: () => identityTokenOf(system, identityToken),
    });
  const nodeIdentity = system.nodeIdentity();
  if (nodeIdentity === 'never' || (nodeIdentity === 'own-places' && Object.keys(endpoints).length > 0))
    throw badRequest(
      "credentials or identity_token_audience is required: this mount in a namespace cannot use the server's identity",
    );
  return googleAccess(target, { refuse: unusable }, env);
}
