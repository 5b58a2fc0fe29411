import { numberOf, secondsOf, timeOf } from '../go-values.ts';
import { federationOf, pick } from './cloud-auth.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { LEASE_IDS, leasesOf, unfinishedOperations } from './leases.ts';
import type { SecretOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { federationLeftOf, rotationEffectOf } from './plain-settings.ts';

type Data = Readonly<Record<string, unknown>>;

interface WalEntry {
  readonly type: string;
  readonly created_at: unknown;
  readonly data: {
    readonly AppObjID?: string;
    readonly AssignmentIDs?: readonly string[] | null;
    readonly AzureRoles?: readonly { readonly scope: string }[] | null;
  } | null;
}

const SECRET_TYPE = 'client-secret';
const idsOf = (list: unknown): readonly string[] => (list ?? []) as readonly string[];
const guidOf = (id: unknown): string | undefined => String(id).split('/').at(-1);

export const azure: MountTranslator = {
  table: 'mounts',
  types: ['azure'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    // The source may not have deleted the rollback entry of an operation that succeeded.
    const inUse = new Set<unknown>();
    const keep = (application: unknown, assignments: unknown): void => {
      for (const id of [application, ...idsOf(assignments)]) inUse.add(guidOf(id));
    };
    const config = await entries.json<Data>('config');
    if (config) yield* configOf(config, base);
    for await (const [name, role] of entries.each<Data>('roles/')) {
      keep(role.application_object_id, role.role_assignment_ids);
      const path = `${base}import/roles/${name}`;
      // Deleting the role by its own path would delete an application that the source still uses.
      yield {
        what: 'roles',
        path,
        body: roleOf(role),
        seen: { path: `${base}roles/${name}` },
        remove: [{ method: 'DELETE', path }],
      };
    }
    yield* leasesOf(mount, server, (old, lease) => {
      keep(old.app_object_id, old.role_assignment_ids);
      return secretOf(old, lease);
    });
    // Leases cannot be imported into a child namespace.
    yield* server ? rollbacksOf(entries, base, inUse) : unfinishedOperations(entries);
  },
};

function* configOf(config: Data, base: string): Generator<Found> {
  const path = `${base}config`;
  const isSwitching = Boolean(config.new_client_secret);
  yield* federationLeftOf(config);
  yield {
    what: 'settings',
    ...rotationEffectOf(config),
    path,
    // A read succeeds also without a configuration.
    seen: { isThere: (data) => Boolean(data.root_password_ttl), ignore: ['root_password_expiration_date'] },
    body: {
      ...pick(config, ['subscription_id', 'tenant_id', 'environment', 'client_id']),
      client_secret: isSwitching ? config.new_client_secret : config.client_secret,
      root_password_ttl: secondsOf(config.root_password_ttl),
      ...federationOf(config),
    },
  };
  const keyId = isSwitching ? config.new_client_secret_key_id : config.client_secret_key_id;
  const end = isSwitching ? config.new_client_secret_expiration_date : config.root_password_expiration_date;
  if (keyId && (isSwitching || config.client_secret)) {
    const body = { key_id: keyId, expiration_date: timeOf(end as string | undefined) };
    yield {
      what: 'root rotations',
      external: true,
      path: `${base}import/root`,
      body,
      seen: 'twice',
      dependsOn: [path],
      remove: [],
    };
  }
  if (isSwitching)
    yield {
      left: 'former client secrets',
      why: 'the source was rotating its client secret: Coffer uses the new one, and does not remove the former one',
      remedy: 'Let the source run until it has removed that secret, or remove it in Entra ID.',
    };
}

const roleOf = (role: Data): Data => ({
  ...pick(role, ['application_id', 'application_object_id', 'sign_in_audience', 'tags', 'permanently_delete']),
  ...(role.persist_app === true && {
    ...pick(role, ['persist_app', 'sp_object_id', 'role_assignment_ids']),
    application_object_id: role.managed_application_object_id,
  }),
  azure_roles: JSON.stringify(role.azure_roles ?? undefined),
  azure_groups: JSON.stringify(role.azure_groups ?? undefined),
  ttl: secondsOf(role.ttl),
  max_ttl: secondsOf(role.max_ttl),
  explicit_max_ttl: secondsOf(role.explicit_max_ttl),
});

function objectsOf(old: Data): readonly Data[] | undefined {
  const { secret_type: type, app_object_id: application, sp_object_id: principal } = old;
  if (type === 'static_service_principal') return [{ kind: 'password', id: old.key_id, application }];
  if (type !== 'service_principal') return undefined;
  return [
    ...idsOf(old.role_assignment_ids).map((id) => ({ kind: 'assignment', id })),
    ...idsOf(old.group_membership_ids).map((group) => ({
      kind: 'membership',
      id: `${group}/${String(principal)}`,
      application,
    })),
    ...(principal ? [{ kind: 'principal', id: principal, application }] : []),
    { kind: 'application', id: application },
  ];
}

const secretOf: SecretOf = (old, lease) => {
  const objects = objectsOf(old)?.map((object) => ({ ...object, createdMs: Date.parse(lease.issue_time) }));
  const endMs = Date.parse(String(old.key_end_date)) || undefined;
  return (
    objects && {
      type: SECRET_TYPE,
      internal: { role: old.role, objects, isPermanentlyDeleted: old.permanently_delete, endMs },
    }
  );
};

/** Each becomes an expired lease, which waits for the cut-over and is then revoked like any other. */
async function* rollbacksOf(entries: Entries, base: string, inUse: ReadonlySet<unknown>): AsyncGenerator<Found> {
  for await (const [name, { type, data, created_at: seconds }] of entries.each<WalEntry>('wal/')) {
    const createdMs = numberOf(seconds) * 1000;
    if (type !== 'appCreate' && type !== 'appRoleAssign') {
      yield {
        left: 'unfinished operations',
        why: `Coffer does not roll back "${type}"`,
        remedy: 'Import a newer snapshot.',
      };
      continue;
    }
    const assignments = idsOf(data?.AssignmentIDs).map((guid, at) => ({
      kind: 'assignment',
      id: `${data?.AzureRoles?.[at]?.scope ?? ''}/providers/Microsoft.Authorization/roleAssignments/${guid}`,
      createdMs,
    }));
    const all = type === 'appCreate' ? [{ kind: 'application', id: data?.AppObjID, createdMs }] : assignments;
    const objects = all.filter(({ id }) => !inUse.has(guidOf(id)));
    if (objects.length === 0) continue;
    const id = `${base}rollback/${name}`;
    const time = new Date(createdMs).toISOString();
    yield {
      what: 'pending rollbacks',
      external: true,
      id: LEASE_IDS + id,
      path: 'sys/leases/import',
      body: { lease_id: id, type: SECRET_TYPE, internal: { role: '', objects }, issue_time: time, expire_time: time },
      seen: 'twice',
      remove: [{ method: 'DELETE', path: `sys/leases/import/${id}` }],
    };
  }
}
