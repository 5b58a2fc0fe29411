/* No value is sent for an owner who has lost access. Copies are still deleted. */
import type { NamespaceRef } from '@coffer/sdk';
import type { SyncDeps } from './deps.ts';
import { associationObject, destinationObject } from './owned-objects.ts';
import type { PlanInput } from './plan.ts';
import { configuredBy } from './records.ts';
import type { Destination } from './records.ts';

/** Says that a destination is paused because of its owner, if so. */
export async function ownerPauseOf(
  deps: SyncDeps,
  namespace: NamespaceRef,
  destination: Destination | undefined,
): Promise<string | undefined> {
  const owner = configuredBy(destination);
  if (!destination || !owner) return undefined;
  const object = destinationObject(namespace, `${destination.type}/${destination.name}`);
  const reason = await deps.owners().pauseOf({ ...object, owner });
  if (reason === undefined) return undefined;
  return (
    `sync to ${object.name} is paused because its owner has lost access (${reason}): check where it sends, then ` +
    `write ${object.path} with take_over=true`
  );
}

/** Says that an association is paused because of its owner or its destination's, if so. */
export async function associationPauseOf(
  deps: SyncDeps,
  {
    namespace,
    target,
    destination,
    association,
  }: Pick<PlanInput, 'namespace' | 'target' | 'destination' | 'association'>,
): Promise<string | undefined> {
  const ofDestination = await ownerPauseOf(deps, namespace, destination);
  const { owner } = association;
  if (ofDestination !== undefined || !owner) return ofDestination;
  const object = associationObject(deps, namespace, target, association);
  const reason = await deps.owners().pauseOf({ ...object, owner, destinationOwner: configuredBy(destination) });
  if (reason === undefined) return undefined;
  return (
    `the association is paused because its owner has lost access (${reason}), and the destination's owner may not ` +
    `set it either: write ${object.path} with take_over=true`
  );
}
