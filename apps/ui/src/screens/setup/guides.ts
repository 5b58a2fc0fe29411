import { useCapabilities } from '../../api/capabilities.ts';
import type { MountKind } from '../../engines/mounting.ts';

/** What the earlier steps of a guide have made. */
export interface Progress {
  readonly mount: string;
  /** The name of the object that each step saved, by the path of its kind. */
  readonly names: Readonly<Record<string, string>>;
}

/** One object to create, in the form of its kind. */
export interface GuideStep {
  readonly title: string;
  /** The path of an `ObjectKind`. */
  readonly kind: string;
  readonly intro: (progress: Progress) => string;
  /** Replaces the required fields of the kind, where a later step needs more. */
  readonly required?: readonly string[];
  readonly suggested?: (progress: Progress) => Readonly<Record<string, string>>;
}

/** Enables a mount, creates its first objects, and ends with a test. */
export interface Guide {
  readonly type: 'oidc' | 'ldap' | 'kubernetes' | 'approle' | 'database' | 'pki';
  readonly kind: MountKind;
  readonly title: string;
  readonly summary: string;
  /** People use it, so the sign-in page offers it. */
  readonly isListed?: boolean;
  readonly steps: readonly GuideStep[];
}

const callbackOf = (mount: string): string => `${location.origin}/ui/vault/${mount}oidc/callback`;
const CLI_CALLBACK = 'http://localhost:8250/oidc/callback';

const GUIDES: readonly Guide[] = [
  {
    type: 'oidc',
    kind: 'auth',
    title: 'OIDC',
    summary: 'People sign in through an identity provider, such as Entra ID, Okta or Keycloak.',
    isListed: true,
    steps: [
      {
        title: 'Provider',
        kind: 'config',
        intro: ({ mount }) =>
          `Register a web application at the provider, with the redirect URIs ${callbackOf(mount)} and, for the CLI, ${CLI_CALLBACK}. Then enter its client ID and secret.`,
        suggested: () => ({ default_role: 'default' }),
      },
      {
        title: 'Role',
        kind: 'role/',
        intro: () => 'Without restrictions, everybody whom the provider admits gets the policies of this role.',
        suggested: ({ mount }) => ({
          name: 'default',
          user_claim: 'sub',
          allowed_redirect_uris: `${callbackOf(mount)}\n${CLI_CALLBACK}`,
        }),
      },
    ],
  },
  {
    type: 'ldap',
    kind: 'auth',
    title: 'LDAP',
    summary: 'People sign in with their password in Active Directory or another LDAP directory.',
    isListed: true,
    steps: [
      {
        title: 'Directory',
        kind: 'config',
        intro: () =>
          'Use an ldaps:// URL or StartTLS. The user attribute is usually sAMAccountName in Active Directory, and uid in OpenLDAP.',
      },
      { title: 'Group', kind: 'groups/', intro: () => 'Map the first group. You can add more later.' },
    ],
  },
  {
    type: 'kubernetes',
    kind: 'auth',
    title: 'Kubernetes',
    summary: 'Pods log in with their service account token.',
    steps: [
      {
        title: 'Cluster',
        kind: 'config',
        intro: () =>
          'If Coffer runs in this cluster, the URL https://kubernetes.default.svc is enough. Otherwise add the CA certificate, and the token of a service account with the system:auth-delegator role.',
      },
      { title: 'Role', kind: 'role/', intro: () => 'Choose the service accounts that may log in, and their policies.' },
    ],
  },
  {
    type: 'approle',
    kind: 'auth',
    title: 'AppRole',
    summary: 'Applications log in with a role ID and a secret ID.',
    steps: [
      {
        title: 'Role',
        kind: 'role/',
        intro: () => 'Create one role for each application.',
        suggested: () => ({ token_ttl: '1h', token_max_ttl: '4h', secret_id_ttl: '24h' }),
      },
    ],
  },
  {
    type: 'database',
    kind: 'secret',
    title: 'Database',
    summary: 'Applications get short-lived database users.',
    steps: [
      {
        title: 'Connection',
        kind: 'config/',
        intro: () =>
          'Use a dedicated account that may create users, and allow the role that you will create next. A URL for PostgreSQL: postgresql://{{username}}:{{password}}@db.example.com:5432/shop',
        required: ['plugin_name', 'allowed_roles'],
      },
      {
        title: 'Role',
        kind: 'roles/',
        intro: () =>
          'Use a name that the connection allows. The creation statements create each user. Add the privileges that it needs, for example with GRANT.',
        suggested: ({ names }) => ({ db_name: names['config/'] ?? '', default_ttl: '1h', max_ttl: '24h' }),
      },
    ],
  },
  {
    type: 'pki',
    kind: 'secret',
    title: 'Two-level PKI',
    summary: 'A root CA, and an intermediate CA that issues certificates.',
    steps: [
      {
        title: 'Role',
        kind: 'roles/',
        intro: () => 'The role limits the names and the lifetime of certificates.',
        suggested: () => ({ allow_subdomains: 'true', allow_localhost: 'false', ttl: '720h', max_ttl: '2160h' }),
      },
    ],
  },
];

/** The guides whose kind of mount the token may enable. */
export function useGuides(): { readonly guides: readonly Guide[]; readonly known: boolean } {
  const { may, known } = useCapabilities(['sys/mounts/*', 'sys/auth/*']);
  const mayEnable = {
    secret: may('sys/mounts/*', 'create', 'update'),
    auth: may('sys/auth/*', 'create', 'update') && may('sys/auth/*', 'sudo'),
  };
  return { guides: GUIDES.filter(({ kind }) => mayEnable[kind]), known };
}
