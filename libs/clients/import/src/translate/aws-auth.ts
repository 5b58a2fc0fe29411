import type { Entries } from './entries.ts';
import type { Found, Step } from './found.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';
import { tokenFields } from './token-parameters.ts';

type Stored = Readonly<Record<string, unknown>>;

interface OldIdentityConfig {
  readonly iam_alias: string;
  readonly ec2_alias: string;
  readonly iam_auth_metadata_handler?: { readonly auth_metadata: readonly string[] | null } | null;
  readonly ec2_auth_metadata_handler?: { readonly auth_metadata: readonly string[] | null } | null;
}

/** The format of roles since Vault 1.1. */
const ROLE_VERSION = 3;

const SETTINGS: readonly Kind[] = [
  { what: 'settings', from: 'config/client', to: 'config/client', durations: ['identity_token_ttl'], restricts: true },
  { what: 'STS roles', from: 'config/sts/', to: 'config/sts/' },
  { what: 'certificates', from: 'config/certificate/', to: 'config/certificate/' },
  { what: 'settings', from: 'config/tidy/identity-whitelist', to: 'config/tidy/identity-accesslist' },
  { what: 'settings', from: 'config/tidy/roletag-blacklist', to: 'config/tidy/roletag-denylist' },
  {
    what: 'access list entries',
    from: 'whitelist/identity/',
    to: 'import/identity-accesslist/',
    readAt: 'identity-accesslist/',
    restricts: true,
  },
];

/** Roles come last: they are what lets anybody log in. */
export const awsAuth: MountTranslator = {
  table: 'auth',
  types: ['aws'],
  async *translate(entries, mount) {
    const base = apiPath(mount);
    for (const kind of SETTINGS) yield* stepsOf(entries, base, kind);
    yield* identityConfigOf(entries, base);
    for await (const [name, times] of entries.each<Stored>('blacklist/roletag/')) {
      const tag = Buffer.from(name, 'base64').toString('utf8');
      yield {
        what: 'denied role tags',
        restricts: true,
        path: `${base}import/roletag-denylist`,
        body: { ...times, role_tag: tag },
        seen: 'twice',
        id: `${base}roletag-denylist/${tag}`,
        remove: [{ method: 'DELETE', path: `${base}roletag-denylist/${name}` }],
      };
    }
    for await (const [name, role] of entries.each<Stored>('role/')) yield roleOf(base, name, role);
  },
  unneeded: () => ({ 'config/version': 'storage version of the source' }),
};

async function* identityConfigOf(entries: Entries, base: string): AsyncGenerator<Found> {
  const config = await entries.json<OldIdentityConfig>('config/identity');
  if (!config) return;
  yield {
    what: 'settings',
    // With other alias names, logins would not find their entities.
    restricts: true,
    path: `${base}config/identity`,
    body: {
      iam_alias: config.iam_alias || 'role_id',
      ec2_alias: config.ec2_alias || 'role_id',
      iam_metadata: config.iam_auth_metadata_handler?.auth_metadata ?? undefined,
      ec2_metadata: config.ec2_auth_metadata_handler?.auth_metadata ?? undefined,
    },
    seen: { isThere: ({ iam_alias: iam, ec2_alias: ec2 }) => iam !== 'role_id' || ec2 !== 'role_id' },
  };
}

function roleOf(base: string, name: string, role: Stored): Step {
  const bounds = Object.entries(role)
    .filter(([field, value]) => /^bound_.*_list$/.test(field) && value !== null)
    .map(([field, value]) => [field.replace(/_list$/, ''), value] as const);
  const fields = [
    ...['role_id', 'auth_type', 'hmac_key', 'inferred_entity_type', 'inferred_aws_region', 'resolve_aws_unique_ids'],
    ...(role.auth_type === 'ec2' ? ['role_tag', 'allow_instance_migration', 'disallow_reauthentication'] : []),
  ].map((field) => [field, role[field]] as const);
  return {
    what: 'roles',
    path: `${base}import/role/${name}`,
    seen: { path: `${base}role/${name}` },
    body: { ...tokenFields(role), ...Object.fromEntries([...bounds, ...fields]) },
    ...(role.version !== ROLE_VERSION && {
      unsupported: 'it is stored in an unknown format: read the role in the source, and take a new snapshot',
    }),
  };
}
