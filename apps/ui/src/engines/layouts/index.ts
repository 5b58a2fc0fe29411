import { AUTH_METHODS } from './auth-methods.ts';
import type { ObjectKind } from './object-kind.ts';
import { OIDC_PROVIDER } from './oidc-provider.ts';
import { SECRETS_ENGINES } from './secrets-engines.ts';

/** The kinds of objects in a mount; none for a type that has only the generated API form. */
export const layoutOf = (mount: string, type: string): readonly ObjectKind[] =>
  mount === 'identity/'
    ? OIDC_PROVIDER
    : ((mount.startsWith('auth/') ? AUTH_METHODS : SECRETS_ENGINES).get(type) ?? []);
