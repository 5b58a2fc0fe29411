import type { Consequence, Dependent, DependentsSearch, RemovalTarget } from '@coffer/core-api';
import { asServed } from '@coffer/core-authorizer';
import { withoutEndSlashes } from '@coffer/kernel';
import { associationsOf, idPages } from './association-store.ts';
import type { SyncDeps } from './deps.ts';
import { mayBeLeft } from './left-copies.ts';
import { isBeingRemoved } from './plan.ts';
import { associations, destinations, parseSourceId, readerIn, sourceId, sources } from './records.ts';
import type { Copy, Target } from './records.ts';
import { isRestricted, mountOf } from './source.ts';
import { externalNames } from './status.ts';

const copy = (effect: Consequence['effect'], text: string): Consequence => ({ type: 'synced-copy', effect, text });
const LEFT = copy('left', 'stops syncing copies of its secrets, which remain at their destinations');
const BLOCKING: Consequence = {
  ...copy('left', 'is rejected while its secrets have synced copies'),
  remedy: 'Remove their associations first.',
};
const BY_VALUES = {
  deleted: copy('deleted', 'deletes synced copies'),
  expiring: copy('deleted', 'lets versions expire, which then deletes synced copies'),
  moved: copy('moved', 'keeps synced copies under their names, and updates them from the new path'),
  replaced: copy('replaced', 'overwrites synced copies, and deletes those of keys that it removes'),
  kept: undefined,
};

const SHARED = copy(
  'left',
  'leaves synced copies that have versions by others, and makes its own versions unreadable only where the store can',
);
const MAYBE_SHARED = copy('deleted', 'deletes synced copies, unless they have versions by others');

/** `isAdopted` is optional in stored records, so its absence proves nothing. */
function deletionOf(stored: Copy | undefined): Consequence {
  if (!stored || !mayBeLeft(stored)) return BY_VALUES.deleted;
  return stored.isAdopted || stored.wasEdited ? SHARED : MAYBE_SHARED;
}

function consequenceOf(target: RemovalTarget): Consequence | undefined {
  if (target.kind === 'objects') return target.secrets && BY_VALUES[target.values ?? 'deleted'];
  if (target.kind === 'associations') return target.keepsCopies ? LEFT : BY_VALUES.deleted;
  if (target.kind !== 'mount') return BLOCKING;
  if (!target.movesTo) return BY_VALUES.deleted;
  return target.movesTo.id === target.namespace.id ? undefined : BLOCKING;
}

/** Pages of the `sourceId` of each secret that may be affected. */
async function* sourcePages({ target, reader }: DependentsSearch): AsyncIterable<readonly string[]> {
  const view = readerIn(reader, target.namespace.id);
  if (target.kind === 'namespace') return yield* idPages(view, sources.prefix);
  if (target.kind === 'associations')
    return yield* target.source ? [[target.source]] : idPages(view, associations.key(`${target.destination}/`));
  if (target.kind !== 'mount' && target.kind !== 'objects') return;
  const { accessor } = target.kind === 'mount' ? target.entry : target.mount.entry;
  const named = target.kind === 'objects' && target.secrets !== 'all' ? target.secrets : undefined;
  for await (const names of named ? [named] : idPages(view, sources.key(`${accessor}/`)))
    yield names.map((secretName) => sourceId({ accessor, secretName }));
}

/** Whether one of the status routes would show the association. */
function sees(deps: SyncDeps, { caller, target: { namespace } }: DependentsSearch, found: Target): boolean {
  const mount = mountOf(deps, found);
  const data = { mount: withoutEndSlashes(mount?.prefix ?? found.accessor), secret_name: found.secretName };
  const routes = [
    { path: `sys/sync/destinations/${found.destination}/associations` },
    { path: 'sys/sync/associations/destinations', data },
    ...(data.mount.includes('/') ? [] : [{ path: `sys/sync/associations/${data.mount}/${data.secret_name}` }]),
  ];
  return routes.some((route) => {
    const served = asServed(caller, { ...route, namespace, operation: 'read' });
    return served !== undefined && !isRestricted(served, mount, found.secretName);
  });
}

/** The copies of the target's secrets. */
export async function* copyDependents(deps: SyncDeps, search: DependentsSearch): AsyncIterable<Dependent> {
  const { target, reader } = search;
  const [consequence, namespaceId] = [consequenceOf(target), target.namespace.id];
  if (!consequence) return;
  for await (const ids of sourcePages(search))
    for (const id of ids)
      for (const [found, association] of await associationsOf(reader, { namespaceId, ...parseSourceId(id) })) {
        if (target.kind === 'associations' && target.destination !== found.destination) continue;
        const destination = await destinations.get(readerIn(reader, namespaceId), found.destination);
        if (!destination || (target.kind !== 'associations' && isBeingRemoved({ association, destination }))) continue;
        const names = externalNames(association);
        // An association without a copy still sends the next value.
        if (names.length === 0 && ['moved', 'replaced'].includes(consequence.effect)) names.push('a new copy');
        const isVisible = sees(deps, search, found);
        for (const name of names) {
          const stored = association.copies.find((each) => each.name === name);
          const own = consequence === BY_VALUES.deleted ? deletionOf(stored) : consequence;
          yield { consequence: own, name: `${name} at ${found.destination}`, isVisible };
        }
      }
}
