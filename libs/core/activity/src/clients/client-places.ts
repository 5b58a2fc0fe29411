import { isWithin } from '@coffer/core-router';
import type { Mounts, NamespaceTree } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';

export interface ClientPlacesDeps {
  readonly namespaces: () => Pick<NamespaceTree, 'byId'>;
  readonly mounts: () => Pick<Mounts, 'stored'>;
}

/** An auth method, as reports name it. */
export interface NamedMount {
  readonly path: string;
  readonly type: string;
}

/** Where clients are from, as reports name it. */
export interface NamedPlace {
  readonly path: string;
  mount(accessor: string): NamedMount;
}

/**
 * The places of clients that a namespace may hear of: its own and those below. What is gone has no path any more, so
 * that only the root namespace hears of it, as in Vault.
 */
export async function clientPlaces(
  ids: Iterable<string>,
  asking: NamespaceRef,
  { namespaces, mounts }: ClientPlacesDeps,
): Promise<ReadonlyMap<string, NamedPlace>> {
  const places = new Map<string, NamedPlace>();
  for (const id of new Set(ids)) {
    const namespace = id === ROOT_NAMESPACE.id ? ROOT_NAMESPACE : await namespaces().byId(id);
    if (namespace ? !isWithin(namespace, asking) : asking.id !== ROOT_NAMESPACE.id) continue;
    const known = new Map<string, NamedMount>();
    if (namespace)
      for await (const { entry } of mounts().stored(namespace))
        if (entry.table === 'auth') known.set(entry.accessor, { path: `auth/${entry.path}`, type: entry.type });
    places.set(id, {
      path: namespace ? namespace.path : `deleted namespace ${JSON.stringify(id)}`,
      mount: (accessor) =>
        known.get(accessor) ?? { path: `deleted mount; accessor ${JSON.stringify(accessor)}`, type: 'deleted mount' },
    });
  }
  return places;
}
