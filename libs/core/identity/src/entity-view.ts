import type { TokenIdentity } from '@coffer/core-api';
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { EntityView } from '@coffer/sdk';
import { entityRegister } from './entities.ts';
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
    ...(entity.mergedIds && { mergedIds: entity.mergedIds }),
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

/** As for groups: an ancestor's entity goes by its ID in a namespace that has an entity of the same name. */
export function namedIn(reader: ParsedReader, entity: StoredEntity, namespaceId: string): MaybePromise<StoredEntity> {
  if (entity.namespaceId === namespaceId) return entity;
  return whenReady(entityRegister.idByName(reader, namespaceId, entity.name), (localId) =>
    localId === undefined ? entity : { ...entity, name: entity.id },
  );
}

/** `viewOf` with the name and the groups that a namespace sees, uncached. */
export async function viewIn(
  reader: ParsedReader,
  entity: StoredEntity,
  namespaceId: string,
  metadataOf: (alias: StoredAlias) => StoredAlias['metadata'],
): Promise<EntityView> {
  const whole = await membershipOf(reader, entity);
  const named = await namedIn(reader, entity, namespaceId);
  return viewOf(named, await membershipIn(reader, whole, entity, namespaceId), metadataOf);
}
