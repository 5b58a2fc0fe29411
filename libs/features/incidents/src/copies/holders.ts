/* The objects besides KV secrets and static credentials in which a client may have put a value. */
import type { KnownParts, LiveMount, PartContext } from '@coffer/core-api';
import { ReadOnlyMountView, placeOf } from '@coffer/core-records';
import { settingsAt } from '@coffer/sdk';
import type { NamespaceRef, ValueHolder } from '@coffer/sdk';

export type HolderDeps = Pick<PartContext, 'barrier' | 'recordKinds'> & Pick<KnownParts, 'router'>;

/** Its path is relative to its namespace. */
export interface Holder extends ValueHolder {
  readonly namespace: NamespaceRef;
  /** Its record also has the role's own credentials, present and former, which `RoleKind.credentials` accounts for. */
  readonly isStaticRole?: boolean;
}

/**
 * Yields what the parts store in one namespace, and not in those below it.
 *
 * @param includesUnused see `ValueSearch.isUnused`
 */
export async function* partHolders(
  { barrier, recordKinds, router }: HolderDeps,
  namespace: NamespaceRef,
  includesUnused: boolean,
): AsyncGenerator<Holder> {
  const view = new ReadOnlyMountView(barrier, placeOf(namespace.id));
  const store = new ReadOnlyMountView(barrier, '');
  const mountPathOf = (accessor: string): string => router.byAccessor(accessor)?.prefix ?? '';
  for (const [prefix, { search }] of Object.entries(recordKinds)) {
    if (!search || (search.isUnused && !includesUnused)) continue;
    for await (const holder of search.holders({ view, prefix, namespace, store, mountPathOf })) {
      // A search that awaits approval would store nothing.
      const isSearch = holder.kind === 'pending-write' && holder.path.startsWith('sys/incidents/');
      if (!isSearch) yield { ...holder, namespace };
    }
  }
}

/** Yields a mount's configuration, keys and roles. The audit log would miss a value within a longer text. */
export async function* mountHolders(mount: LiveMount, includesUnused: boolean): AsyncGenerator<Holder> {
  const { view } = mount.context;
  const { namespace } = mount.entry;
  const { records = {}, roles = [] } = mount.type;
  const placed = (holder: ValueHolder): Holder => ({ ...holder, namespace, path: mount.prefix + holder.path });
  for (const [prefix, { search }] of Object.entries(records)) {
    if (!search || (search.isUnused && !includesUnused)) continue;
    for await (const holder of search.holders({ view, prefix })) yield placed(holder);
  }
  for (const kind of roles)
    for await (const holder of settingsAt(kind.folder).holders({ view, prefix: kind.records.prefix }))
      yield { ...placed(holder), isStaticRole: kind.credentials !== undefined };
}
