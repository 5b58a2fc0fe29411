/* Finds entities by the names of their aliases, in every spelling that stands for the same client. */
import type { Router } from '@coffer/core-api';
import { foldAddress } from '@coffer/kernel';
import type { AuthMethodType } from '@coffer/sdk';
import { entitiesByAlias } from './entities.ts';
import type { ParsedReader } from './reader.ts';
import type { StoredAlias, StoredEntity } from './records.ts';

/** An alias and whose it is. */
export interface KnownAlias {
  readonly entity: StoredEntity;
  readonly alias: StoredAlias;
}

/** The issuer profile of agents has aliases too, but no auth method. */
type AuthMethod = Pick<AuthMethodType<unknown>, 'aliasName'> | undefined;

/** Where aliases are looked up. */
export interface AliasMount {
  readonly namespaceId: string;
  readonly accessor: string;
  readonly type: AuthMethod;
}

type Mounts = Pick<Router, 'byAccessor'>;

export function aliasMount(router: Mounts, namespaceId: string, accessor: string): AliasMount {
  return { namespaceId, accessor, type: router.byAccessor(accessor)?.type };
}

/**
 * Returns the form in which two alias names are compared. An address is not stored in this form: policy templates
 * depend on its first spelling.
 */
export function comparedName(type: AuthMethod, name: string): string {
  return type?.aliasName?.(name) ?? foldAddress(name);
}

/**
 * Returns the aliases that a name stands for. There are several only for duplicates. The one with exactly this spelling
 * comes first, so that each login keeps the entity that it had. The others follow, oldest first.
 */
export async function aliasesNamed(reader: ParsedReader, mount: AliasMount, name: string): Promise<KnownAlias[]> {
  const { namespaceId, accessor, type } = mount;
  const wanted = comparedName(type, name);
  const found: KnownAlias[] = [];
  for (const entity of await entitiesByAlias(reader, namespaceId, accessor, wanted))
    for (const alias of entity.aliases)
      if (alias.mountAccessor === accessor && comparedName(type, alias.name) === wanted) found.push({ entity, alias });
  const rank = ({ alias }: KnownAlias): number => (alias.name === name ? 0 : 1);
  return found.sort((one, other) => rank(one) - rank(other) || one.alias.createdMs - other.alias.createdMs);
}

/** Whether an entity can have duplicates at all. It reads nothing. */
export function hasAddress({ aliases }: StoredEntity): boolean {
  return aliases.some(({ name }) => name.includes('@'));
}

/**
 * Returns the other entities of the same person: those that have one of its addresses in another spelling, and their
 * duplicates in turn. Releases up to 0.6.0 created them.
 */
export async function duplicatesOf(reader: ParsedReader, router: Mounts, start: StoredEntity): Promise<StoredEntity[]> {
  const found = new Map([[start.id, start]]);
  for (const { aliases } of found.values())
    for (const { mountAccessor, name } of aliases) {
      if (!name.includes('@')) continue;
      const mount = aliasMount(router, start.namespaceId, mountAccessor);
      for (const { entity } of await aliasesNamed(reader, mount, name)) found.set(entity.id, entity);
    }
  found.delete(start.id);
  return [...found.values()];
}
