import { hasSecretAliasNames } from '@coffer/kernel';
import type { EntityView } from '@coffer/sdk';

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** An AppRole's alias is named by its role ID, which is a credential. @param alias with its stored metadata */
export const isRoleAlias = (alias: Pick<EntityView['aliases'][number], 'mountAccessor' | 'metadata'>): boolean =>
  hasSecretAliasNames(alias.mountAccessor) || alias.metadata.role_name !== undefined;

/** For callers who may not read the entity. A UUID names no person. */
export const publicAliasNames = (entity: EntityView | undefined): readonly string[] =>
  (entity?.aliases ?? []).filter((alias) => !isRoleAlias(alias) && !UUID.test(alias.name)).map(({ name }) => name);
