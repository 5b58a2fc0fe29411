import { createHash } from 'node:crypto';
import { policyNames } from '@coffer/sdk';
import type { ParsedReader } from '../reader.ts';
import type { StoredEntity } from '../records.ts';
import { groupsById } from './groups.ts';
import type { StoredGroup } from './records.ts';

/** What an entity gets by its groups. */
export interface Membership {
  /** Groups that have the entity itself as a member. */
  readonly direct: readonly StoredGroup[];
  /** Those that have one of these groups as a member, and so on. */
  readonly inherited: readonly StoredGroup[];
  /** Of all these, and of the entity itself; none where it has no groups. */
  readonly policies: readonly string[];
  /** Another one for other groups, and for the same ones once they changed. */
  readonly version: string;
}

export const NO_GROUPS: Membership = { direct: [], inherited: [], policies: [], version: '' };

/** Reads the groups of an entity and all above them, and no others. */
export async function membershipOf(
  reader: ParsedReader,
  entity: Pick<StoredEntity, 'groupIds' | 'policies'>,
): Promise<Membership> {
  if (entity.groupIds.length === 0) return NO_GROUPS;
  const seen = new Set(entity.groupIds);
  const direct = await groupsById(reader, entity.groupIds);
  const inherited: StoredGroup[] = [];
  for (let level = direct; level.length > 0;) {
    const above = level.flatMap(({ parentIds }) => parentIds ?? []).filter((id) => !seen.has(id));
    for (const id of above) seen.add(id);
    level = await groupsById(reader, [...new Set(above)]);
    inherited.push(...level);
  }
  const all = [...direct, ...inherited];
  return {
    direct,
    inherited,
    policies: policyNames([...entity.policies, ...all.flatMap(({ policies }) => policies ?? [])]),
    version: createHash('sha256')
      .update(all.map(({ id, modifyIndex }) => `${id}:${String(modifyIndex)}`).join(' '))
      .digest('base64'),
  };
}
