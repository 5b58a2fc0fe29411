import { each, one } from './objects.ts';
import type { Kind, MountKinds } from './objects.ts';

const ofRole = (name: string): readonly Kind[] => [
  one(`role/${name}/role-id`, { secret: true }),
  each(`role/${name}/secret-id`, {
    lookup: { path: `role/${name}/secret-id-accessor/lookup`, body: (accessor) => ({ secret_id_accessor: accessor }) },
    privateFields: ['metadata'],
  }),
];

const withConfig = (unreadable: string | undefined, ...lists: readonly string[]): MountKinds => ({
  kinds: [one('config'), ...lists.map((list) => each(list, { tree: true }))],
  ...(unreadable !== undefined && { unreadable }),
});

const JWT = withConfig('the OIDC client secret', 'role');

const LDAP: MountKinds = {
  kinds: [
    one('config', {
      // Without a search for the user, Vault names aliases by user name. Coffer needs this setting for that.
      expected: (source, target) =>
        source.discoverdn || source.binddn || !target.username_as_alias
          ? source
          : { ...source, username_as_alias: true },
    }),
    ...['groups', 'users'].map((list) => each(list, { tree: true })),
  ],
  unreadable: 'the bind password and the TLS client key',
};

const TOKENS: MountKinds = {
  kinds: [
    each('roles', { omitted: ['token_bound_cidrs', 'token_num_uses'] }),
    each('accessors', {
      isState: true,
      lookup: { path: 'lookup-accessor', body: (accessor) => ({ accessor }) },
      // `issue_time` is the lease's copy of `creation_time`. Entities and groups are compared themselves.
      ignore: ['ttl', 'issue_time', 'identity_policies', 'external_namespace_policies'],
      omitted: ['bound_cidrs', 'role', 'period'],
      privateFields: ['meta'],
    }),
  ],
  unreadable: 'token IDs, wrapped responses, and batch tokens, which are not stored',
};

/** By mount type. */
export const AUTH_OBJECTS: ReadonlyMap<string, MountKinds> = new Map(
  Object.entries({
    token: TOKENS,
    userpass: { kinds: [each('users')], unreadable: 'passwords' },
    approle: {
      kinds: [each('role', { children: ofRole })],
      unreadable: 'secret IDs (their accessors and properties are compared)',
    },
    jwt: JWT,
    oidc: JWT,
    kubernetes: withConfig('the token reviewer JWT', 'role'),
    ldap: LDAP,
    okta: withConfig('the API token', 'groups', 'users'),
    radius: withConfig('the shared secret', 'users'),
    github: withConfig(undefined, 'map/teams', 'map/users'),
    cert: withConfig(undefined, 'certs', 'crls'),
    kerberos: {
      kinds: [one('config'), one('config/ldap'), each('groups')],
      unreadable: 'the keytab and the bind password',
    },
    aws: {
      kinds: [
        ...['client', 'identity', 'tidy/identity-accesslist', 'tidy/roletag-denylist'].map((name) =>
          one(`config/${name}`),
        ),
        each('config/certificates', { path: 'config/certificate/' }),
        each('config/sts'),
        each('roles', { path: 'role/' }),
        each('identity-accesslist', { isState: true }),
        each('roletag-denylist', { tree: true, isState: true }),
      ],
      unreadable: 'the secret key, and the keys of role tags',
    },
    azure: withConfig('the client secret', 'role'),
    gcp: withConfig('the credentials', 'role'),
    oci: withConfig(undefined, 'role'),
    cf: withConfig('the API credentials', 'roles'),
    alicloud: { kinds: [each('role')] },
  }),
);
