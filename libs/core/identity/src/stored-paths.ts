/* Entities and groups are reached by ID and by name. A rule for either path holds for every route to them. */
import { identityPathsOf } from '@coffer/core-records';
import { mapInSlices } from '@coffer/kernel';
import type { OtherPath, PathLookup } from '@coffer/sdk';
import { entityById } from './entities.ts';
import { groupById } from './group/groups.ts';
import { ofNamespace, transactionOf } from './identity-paths.ts';

/**
 * Returns the paths by which a request could reach an entity or a group.
 *
 * @param found undefined if it does not exist
 * @param sentName the name in the request. Creating an object, or renaming one, also writes the path of that name.
 */
export function pathsOf(
  kind: 'entity' | 'group',
  found: { readonly id: string; readonly name: string } | undefined,
  sentName?: string,
): readonly OtherPath[] {
  const paths = new Set(found ? identityPathsOf(kind, found) : []);
  if (sentName) paths.add(`${kind}/name/${sentName}`);
  return [...paths].map((path) => ({ path }));
}

/** For a route that does to an object what another operation does on its own paths, with other parameters. */
export const asOperation = (
  operation: 'read' | 'update' | 'delete',
  paths: readonly OtherPath[],
): readonly OtherPath[] => paths.map(({ path }) => ({ path, operation, onlyParameters: [] }));

/** For a route to something that belongs to an entity or a group: writing or deleting it updates its owner. */
export const asUpdateOfOwner = (paths: readonly OtherPath[]): readonly OtherPath[] =>
  asOperation('update', paths).map((path) => ({ ...path, onlyFor: ['create', 'update', 'delete'] }));

export async function pathsOfEntities(ids: readonly string[], lookup: PathLookup): Promise<readonly OtherPath[]> {
  const entities = await mapInSlices([...new Set(ids)], async (id) => entityById(transactionOf(lookup), id));
  return entities.flatMap((entity) => pathsOf('entity', ofNamespace(entity, lookup)));
}

export async function pathsOfGroups(ids: readonly string[], lookup: PathLookup): Promise<readonly OtherPath[]> {
  const groups = await mapInSlices([...new Set(ids)], async (id) => groupById(transactionOf(lookup), id));
  return groups.flatMap((group) => pathsOf('group', ofNamespace(group, lookup)));
}

/** Returns the members that join or leave. That changes their access, so it counts as updating them. */
export function changedMembers(before: Iterable<string>, after: Iterable<string>): readonly string[] {
  const former = new Set(before);
  const present = new Set(after);
  return [...former, ...present].filter((id) => id !== '' && former.has(id) !== present.has(id));
}

/** For a write that names an alias in its body: the paths that have the alias's ID in their URL. */
export function pathsOfAlias(id: string | undefined, bases: readonly string[]): readonly OtherPath[] {
  return id ? bases.map((base) => ({ path: `${base}/id/${id}` })) : [];
}
