import type { PartRecordKind, PartRecordKinds } from '@coffer/core-api';
import {
  DERIVED,
  ROLLED_BACK,
  keepWithdrawal,
  lostAccessRecord,
  lostVersions,
  recordsAt,
  settingsAt,
} from '@coffer/sdk';
import type { LostObject, LostRecord } from '@coffer/sdk';
import { keepEntityRemoval, keepGroupRemoval } from './group/kept-removals.ts';
import { GROUP_RECORDS, groupKey } from './group/records.ts';
import type { StoredGroup } from './group/records.ts';
import { keepNamedKey } from './oidc/kept-key.ts';
import { BLOCKED_LOGINS, entityKey } from './records.ts';
import type { StoredEntity } from './records.ts';

const INDEXES = [
  ...['entity', 'group'].flatMap((kind) => ['name', 'id', 'count', 'alias', 'alias-name'].map((by) => `${kind}-${by}`)),
  ...['entity-external', 'member-count', 'gone', 'linked', 'was-disabled', 'oidc/rotation', 'scim/renewal'],
];

/** The indexes of old data, until its migration. */
const FORMER_INDEXES = ['name', 'alias', 'alias-name'];

type Named = StoredEntity | StoredGroup;

interface WithMetadata {
  readonly name: string;
  readonly metadata: unknown;
  readonly aliases?: readonly { readonly customMetadata: unknown }[];
}

/** A deletion is never repeated: it would also remove deny policies and MFA requirements. */
function lostNamed(type: string, { name: id, change }: LostRecord, replaced?: Named, surviving?: Named): LostObject {
  const removed = surviving?.policies?.filter((policy) => !replaced?.policies?.includes(policy)) ?? [];
  return {
    ...lostAccessRecord(type)({ name: (surviving ?? replaced)?.name ?? id, change }),
    details: { id, ...(removed.length > 0 && { removed_policies: removed }) },
  };
}

async function lostEntity(record: LostRecord): Promise<LostObject | readonly LostObject[]> {
  const [replaced, surviving] = await lostVersions<StoredEntity>(record);
  const object = lostNamed('entity', record, replaced, surviving);
  if (!surviving) {
    // A login creates the entity again, and it is not disabled then.
    if (replaced?.disabled)
      return { ...object, change: 'disabled', impact: 'access', remedy: 'Create it with its aliases, and disable it.' };
    return replaced?.policies.length ? object : { ...object, impact: 'data' };
  }
  if (!replaced?.disabled || surviving.disabled) return object;
  const disabled: LostObject = {
    ...object,
    change: 'disabled',
    remedy: 'Disable it again. Check its policies and aliases before you enable it.',
    repeat: { method: 'POST', path: `entity/id/${record.name}`, body: { disabled: true } },
    resolvedBy: { member: 'disabled' },
  };
  // Disabling it again does not remove the policies.
  return object.details?.removed_policies ? [disabled, object] : disabled;
}

async function lostMember({ name, change, replaced, surviving }: LostRecord): Promise<LostObject> {
  const [groupId = '', entityId = ''] = name.split('/');
  const view = change === 'deleted' ? surviving : replaced;
  const [group, entity] = [
    await view.getJson<Named>(groupKey(groupId)),
    await view.getJson<Named>(entityKey(entityId)),
  ];
  return {
    ...lostAccessRecord('group-member')({ name: entity?.name ?? entityId, change }),
    details: { group: group?.name, group_id: groupId, entity_id: entityId },
    remedy: change === 'deleted' ? 'Remove the entity from the group again.' : 'Add the entity to the group again.',
  };
}

/** Describes a record by which a directory blocks logins. Its deletion gave a name back, which exposes nothing. */
async function lostLoginBlock({ key, name, change, replaced }: LostRecord): Promise<LostObject | undefined> {
  if (change === 'deleted') return undefined;
  const owner = await replaced.getJson<string | true>(key);
  return {
    type: 'scim-login',
    // The record of a former name holds the entity's ID, and that of a deleted user is named after it.
    name: typeof owner === 'string' ? owner : name.slice(name.lastIndexOf('/') + 1),
    change: 'revoked',
    impact: 'access',
    remedy: 'The directory removed this user or one of its names, which can log in again. Remove it again.',
  };
}

const metadataOf = (type: string): NonNullable<PartRecordKind['search']> => ({
  isUnused: true,
  async *holders(records) {
    for await (const [, { name, metadata, aliases = [] }] of recordsAt<WithMetadata>(records)) {
      const record = [metadata, ...aliases.map(({ customMetadata }) => customMetadata)];
      yield { kind: 'note', path: `identity/${type}/name/${name}`, record };
    }
  },
});

const below = (folders: readonly string[], kind: PartRecordKind): PartRecordKinds =>
  Object.fromEntries(folders.map((folder) => [`sys/identity/${folder}/`, kind]));

export const identityRecordKinds: PartRecordKinds = {
  ...below(INDEXES, DERIVED),
  ...below(FORMER_INDEXES, ROLLED_BACK),
  'sys/identity/merged/': ROLLED_BACK,
  'sys/identity/agent/': { exportedAt: ['identity/agent-registry/'] },
  'sys/identity/agent/issuer/': {
    exportedAt: ['sys/config/oauth-resource-server/'],
    bounded: { noun: 'issuer profile' },
  },
  'sys/identity/oidc/': { exportedAt: ['identity/oidc/'] },
  'sys/identity/oidc/key/': { keep: keepNamedKey, exportedAt: ['identity/oidc/key/'] },
  'sys/identity/oidc/grant/': { ...ROLLED_BACK, bounded: { noun: 'authorization code' } },
  'sys/identity/scim/': { exportedAt: ['identity/scim/client/'] },
  'sys/identity/entity/': {
    describe: lostEntity,
    search: metadataOf('entity'),
    exportedAt: ['identity/entity/'],
    bounded: { noun: 'entity' },
  },
  [GROUP_RECORDS]: {
    describe: async (record) => lostNamed('group', record, ...(await lostVersions<StoredGroup>(record))),
    search: metadataOf('group'),
    exportedAt: ['identity/group/'],
    bounded: { noun: 'group' },
  },
  'sys/identity/member/': {
    keep: keepEntityRemoval,
    keepInDoubt: keepEntityRemoval,
    describe: lostMember,
    exportedAt: ['identity/group/'],
  },
  'sys/identity/subgroup/': {
    ...DERIVED,
    keep: keepGroupRemoval,
    keepInDoubt: keepGroupRemoval,
    exportedAt: ['identity/group/'],
  },
  [BLOCKED_LOGINS]: DERIVED,
  'sys/identity/oidc/client/': {
    search: {
      holders: ({ view, prefix, namespace }) =>
        settingsAt('identity/oidc/client/').holders({ view, prefix: `${prefix}${namespace.id}/` }),
    },
    exportedAt: ['identity/oidc/client/'],
    bounded: { noun: 'OIDC client' },
  },
  'sys/identity/scim/former-login/': { keep: keepWithdrawal, describe: lostLoginBlock, exportedAt: [] },
  'sys/identity/scim/deleted-user/': { keep: keepWithdrawal, describe: lostLoginBlock, exportedAt: [] },
};
