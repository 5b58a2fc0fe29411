import { secondsOf, timeOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { leasesOf, unfinishedOperations } from './leases.ts';
import type { SecretOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';

type Data = Readonly<Record<string, unknown>>;

interface OldRole extends Data {
  readonly credential_types: readonly string[] | null;
  readonly invalid_data?: string;
}

interface OldStaticRole {
  readonly username: string;
  readonly rotation_period: unknown;
  readonly assume_role_arn?: string;
}

interface OldStaticKey {
  readonly access_key: string;
  readonly secret_key: string;
  readonly expiration?: string | null;
}

/** Vault stores its default. With a custom template Coffer tags users, which needs the permission iam:TagUser. */
const DEFAULT_TEMPLATE =
  '{{ if (eq .Type "STS") }}{{ printf "vault-%s-%s"  (unix_time) (random 20) | truncate 32 }}{{ else }}' +
  '{{ printf "vault-%s-%s-%s" (printf "%s-%s" (.DisplayName) (.PolicyName) | truncate 42) (unix_time) (random 20) | truncate 64 }}{{ end }}';

export const aws: MountTranslator = {
  table: 'mounts',
  types: ['aws'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    const root = await entries.json<Data>('config/root');
    if (root) yield* stepsOf(entries, base, rootKind(root));
    const lease = await entries.json<Data>('config/lease');
    if (lease) {
      const body = { lease: `${String(secondsOf(lease.Lease))}s`, lease_max: `${String(secondsOf(lease.LeaseMax))}s` };
      yield { what: 'settings', path: `${base}config/lease`, body };
    }
    yield* rolesOf(entries, base);
    yield* staticRolesOf(entries, base);
    yield* leasesOf(mount, server, secretOf);
    yield* unfinishedOperations(entries);
  },
};

const rootKind = (root: Data): Kind => ({
  what: 'settings',
  from: 'config/root',
  to: 'config/root',
  isSingle: true,
  durations: ['identity_token_ttl'],
  added: {
    sts_fallback_endpoints: root.sts_fallback_endpoints ?? [],
    sts_fallback_regions: root.sts_fallback_regions ?? [],
    ...(root.username_template === DEFAULT_TEMPLATE && { username_template: '' }),
  },
});

const INTERNAL_FIELDS = new Set(['credential_types', 'version', 'invalid_data', 'prohibit_flexible_cred_path']);

async function* rolesOf(entries: Entries, base: string): AsyncGenerator<Found> {
  for await (const [name, role] of entries.each<OldRole>('role/')) {
    const { credential_types: types, invalid_data: invalid } = role;
    const fields = Object.fromEntries(
      Object.entries(role).filter(([field, value]) => value !== null && !INTERNAL_FIELDS.has(field)),
    );
    const ttls = { default_sts_ttl: secondsOf(role.default_sts_ttl), max_sts_ttl: secondsOf(role.max_sts_ttl) };
    yield types?.length === 1 && !invalid
      ? { what: 'roles', path: `${base}roles/${name}`, body: { ...fields, ...ttls, credential_type: types[0] } }
      : legacyRole(name);
  }
  for (const key of entries.keys('policy/')) {
    await entries.bytes(key);
    const name = key.slice('policy/'.length);
    if (!entries.has(`role/${name}`)) yield legacyRole(name);
  }
}

const legacyRole = (name: string): Found => ({
  left: `role "${name}"`,
  why: 'it has no single credential_type, as before Vault 0.11: its clients get no credentials',
  remedy: 'Write the role again in the source with a credential_type, and import a newer snapshot.',
});

async function* staticRolesOf(entries: Entries, base: string): AsyncGenerator<Found> {
  for await (const [name, role] of entries.each<OldStaticRole>('static-roles/')) {
    const key = await entries.json<OldStaticKey>(`static-creds/${name}`);
    if (role.assume_role_arn)
      yield {
        left: `static role "${name}"`,
        why: 'Coffer does not rotate the keys of users in another AWS account: its clients cannot read the key',
        remedy: 'Enable an AWS secrets engine for that account, and create the static role there.',
      };
    else
      yield {
        what: 'static roles',
        external: true,
        path: `${base}import/static-roles/${name}`,
        seen: { path: `${base}static-roles/${name}` },
        body: {
          username: role.username,
          rotation_period: secondsOf(role.rotation_period),
          access_key: key?.access_key,
          secret_key: key?.secret_key,
          next_vault_rotation: timeOf(key?.expiration ?? undefined),
        },
      };
  }
}

const secretOf: SecretOf = ({ secret_type: type, is_sts: isSts, username }, lease) => {
  if (type !== 'access_keys') return undefined;
  if (isSts) return { type: 'session', internal: {} };
  const id = lease.lease_id.slice(lease.lease_id.lastIndexOf('/') + 1);
  return { type: 'iam-user', internal: { id, username, madeMs: Date.parse(lease.issue_time) } };
};
