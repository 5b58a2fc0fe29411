import { lostAccessRecord, lostVersions } from '@coffer/sdk';
import type { LostObject, LostRecord, LostRecordDescribers } from '@coffer/sdk';
import { GROUP_RECORDS, groupKey } from './group/records.ts';
import type { StoredGroup } from './group/records.ts';
import { entityKey } from './records.ts';
import type { StoredEntity } from './records.ts';

const INDEXES = [
  ...['entity', 'group'].flatMap((kind) => ['name', 'id', 'count', 'alias', 'alias-name'].map((by) => `${kind}-${by}`)),
  ...['entity-external', 'member-count', 'subgroup', 'gone', 'linked', 'was-disabled', 'oidc/rotation', 'scim/renewal'],
];

type Named = StoredEntity | StoredGroup;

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
    survivesRestore: true,
  };
}

/** Describes entities and groups in a report of lost writes. */
export const lostIdentityRecords: LostRecordDescribers = {
  ...Object.fromEntries(INDEXES.map((index) => [`sys/identity/${index}/`, null])),
  'sys/identity/entity/': lostEntity,
  'sys/identity/member/': lostMember,
  'sys/identity/scim/former-login/': lostLoginBlock,
  'sys/identity/scim/deleted-user/': lostLoginBlock,
  [GROUP_RECORDS]: async (record) => lostNamed('group', record, ...(await lostVersions<StoredGroup>(record))),
};
