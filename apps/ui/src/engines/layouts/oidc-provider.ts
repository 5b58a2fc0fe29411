import type { ObjectKind } from './object-kind.ts';

/** The objects of `identity/` by which applications sign their users in. */
export const OIDC_PROVIDER: readonly ObjectKind[] = [
  {
    path: 'oidc/client/',
    title: 'Clients',
    noun: 'client',
    groups: {
      Application: ['redirect_uris', 'assignments', 'client_type'],
      Tokens: ['key', 'id_token_ttl', 'access_token_ttl'],
    },
    resend: [],
    note: 'Nobody can sign in to a client that has no assignment.',
  },
  {
    path: 'oidc/assignment/',
    title: 'Assignments',
    noun: 'assignment',
    groups: { Users: ['group_ids', 'entity_ids'] },
    labels: { group_ids: 'Groups', entity_ids: 'Entities' },
    resend: [],
  },
  {
    path: 'oidc/provider/',
    title: 'Providers',
    noun: 'provider',
    groups: { Provider: ['issuer', 'allowed_client_ids', 'scopes_supported'] },
    resend: [],
  },
  {
    path: 'oidc/scope/',
    title: 'Scopes',
    noun: 'scope',
    groups: { Claims: ['description', 'template'] },
    resend: [],
  },
  {
    path: 'oidc/key/',
    title: 'Keys',
    noun: 'key',
    groups: { Signing: ['algorithm', 'allowed_client_ids', 'rotation_period', 'verification_ttl'] },
    resend: [],
  },
];
