/* What sends to a place that its owner chose is paused once that owner has left. Nothing is stored for this. */
import type { CoreRequestContext, KnownParts, Owner } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';
import { ownerOf } from './owner-of.ts';

type Deps = Pick<KnownParts, 'identity' | 'router' | 'tokens'>;

/** A user's alias is deleted with the user. A person with another alias can still log in. */
async function hasNoLogin(identity: Deps['identity'], entityId: string): Promise<boolean> {
  const entity = await identity.entity(entityId);
  return entity?.aliases.length === 0;
}

/** See `Owners.departureOf`. */
export async function departureOf({ identity }: Pick<Deps, 'identity'>, owner: Owner): Promise<string | undefined> {
  const { entityId, actorId, makerIds, origin } = owner;
  for (const id of [entityId, actorId]) if (id && (await identity.isBarred(id))) return 'entity disabled or deleted';
  // The creator of a token may have kept it, and chosen the place with it.
  for (const id of makerIds)
    if ((await identity.isBarred(id)) || (await hasNoLogin(identity, id)))
      return 'creator of the token disabled or deleted';
  if (origin.names.username === undefined) return undefined;
  return (await hasNoLogin(identity, entityId)) ? 'user deleted' : undefined;
}

/** See `Owners.ofReceiver`. */
export async function receiverOwnerOf(deps: Deps, context: CoreRequestContext): Promise<Owner> {
  const owner = await ownerOf(deps, context);
  const departure = await departureOf(deps, owner);
  if (departure !== undefined)
    throw badRequest(`what this token owns would be paused (${departure}): log in, or use another token`);
  return owner;
}
