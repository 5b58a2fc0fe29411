import type { TokenIdentity } from '@coffer/core-api';
import type { EntityView } from '@coffer/sdk';
import type { Membership } from './group/membership.ts';
import type { StoredAlias, StoredEntity } from './records.ts';
import { membershipIn, membershipOf } from './group/membership.ts';
import type { ParsedReader } from './reader.ts';

/**
 * What logins say of an alias, as a token sees it: by its own login. Others, of this alias or another, do not change
 * what the token may do.
 */
export const saidTo =
  ({ loginAlias: login }: Pick<TokenIdentity, 'loginAlias'>) =>
  (alias: StoredAlias): StoredAlias['metadata'] =>
    login?.mountAccessor === alias.mountAccessor ? login.metadata : null;

/** An entity as policies and engines see it. */
export function viewOf(
  entity: StoredEntity,
  { direct, inherited }: Membership,
  metadataOf: (alias: StoredAlias) => StoredAlias['metadata'],
): EntityView {
  return {
    id: entity.id,
    name: entity.name,
    metadata: entity.metadata ?? {},
    aliases: entity.aliases.map((alias) => ({
      id: alias.id,
      mountAccessor: alias.mountAccessor,
      name: alias.name,
      metadata: metadataOf(alias) ?? {},
      customMetadata: alias.customMetadata ?? {},
    })),
    groups: [...direct, ...inherited].map(({ id, name, metadata }) => ({ id, name, metadata: metadata ?? {} })),
    policies: entity.policies,
  };
}

/** The same with the groups that a namespace sees, uncached. */
export async function viewIn(
  reader: ParsedReader,
  entity: StoredEntity,
  namespaceId: string,
  metadataOf: (alias: StoredAlias) => StoredAlias['metadata'],
): Promise<EntityView> {
  const whole = await membershipOf(reader, entity);
  return viewOf(entity, await membershipIn(reader, whole, entity, namespaceId), metadataOf);
}
