/** The objects that a field names. */
export interface Reference {
  /** The API path that lists them. */
  readonly folder: string;
  readonly noun: string;
  /** The field also takes values that the list lacks, such as patterns or aliases. */
  readonly isPartial?: boolean;
  /** The server accepts a name that does not exist, although the object cannot work without it. */
  readonly isNeeded?: boolean;
}

/** ACL policies. */
export const POLICY_REFERENCE: Reference = { folder: 'sys/policies/acl/', noun: 'policy' };

const POLICY_FIELD = /^((token|allowed|disallowed|unregistered_user)_)?policies$/;
const SIGNING_KEY = { folder: 'identity/oidc/key/', noun: 'key' };

/** What a field of a mount refers to, if anything. */
export function referenceOf(mount: string, field: string): Reference | undefined {
  const isAuth = mount.startsWith('auth/');
  // In a secrets engine, "policies" are those of another service.
  if ((isAuth || mount === 'identity/') && POLICY_FIELD.test(field)) return POLICY_REFERENCE;
  const references: Readonly<Record<string, Reference>> = {
    password_policy: { folder: 'sys/policies/password/', noun: 'password policy' },
    identity_token_key: SIGNING_KEY,
    ...(isAuth
      ? {
          default_role: { folder: `${mount}role/`, noun: 'role' },
          groups: { folder: `${mount}groups/`, noun: 'group' },
        }
      : { db_name: { folder: `${mount}config/`, noun: 'connection', isNeeded: true } }),
    ...(mount === 'identity/' && {
      key: SIGNING_KEY,
      assignments: { folder: 'identity/oidc/assignment/', noun: 'assignment' },
      scopes_supported: { folder: 'identity/oidc/scope/', noun: 'scope' },
    }),
    allowed_roles: { folder: `${mount}roles/`, noun: 'role', isPartial: true },
    issuer_ref: { folder: `${mount}issuers/`, noun: 'issuer', isPartial: true },
  };
  return Object.hasOwn(references, field) ? references[field] : undefined;
}
