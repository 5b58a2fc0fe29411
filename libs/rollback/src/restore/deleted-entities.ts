/* The tokens of a deleted entity are denied only because it is missing. A restore brings it back, and revokes them. */
import { entityKey, entityOfToken, tokenRecords, wasDeletedByDirectory, wasDisabledKey } from '@coffer/core-parts';
import { isRecordOf } from '@coffer/core-records';
import { isoTime } from '@coffer/kernel';
import type { ComparedView, LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../comparison/compared-states.ts';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import type { PresentState } from '../comparison/present-state.ts';
import type { RecordDescriber } from '../comparison/record-describer.ts';

const { parseToken, tokenKey } = tokenRecords;
const TOKEN_MOUNT = 'auth/token/';

/** An object that differs, with the record that it was found in. */
export interface Found {
  readonly object: LostObject;
  readonly place: Record<'namespace' | 'mount', string>;
  readonly key: string;
  readonly difference: Difference;
}

const batchTokensOf = (entityId: string): LostObject => ({
  type: 'batch-tokens',
  name: entityId,
  change: 'revoked',
  impact: 'access',
  remedy: 'Write this entity_id to auth/token/revoke-batch.',
  repeat: { method: 'POST', path: 'revoke-batch', body: { entity_id: entityId } },
});

/** The earliest time that `revoke-batch` does not take for a missing one. */
const EVER = isoTime(1000);

/** A deleted namespace also ended the batch tokens that have no entity, and took their revocations with it. */
export const batchTokensOfNamespace = ({ object, key, difference }: Found): Found => ({
  object: {
    ...batchTokensOf('-'),
    remedy: 'Write an early issued_after to auth/token/revoke-batch.',
    repeat: { method: 'POST', path: 'revoke-batch', body: { issued_after: EVER } },
  },
  place: { namespace: object.name, mount: TOKEN_MOUNT },
  key,
  difference,
});

const serviceToken = (accessor: string, saltedTokenId: string): LostObject => ({
  type: 'token',
  name: accessor,
  change: 'revoked',
  impact: 'access',
  saltedTokenId,
  remedy: 'Revoke it by its accessor.',
  repeat: { method: 'POST', path: 'revoke-accessor', body: { accessor } },
});

export const disabledEntity = (id: string, name: string): LostObject => ({
  type: 'entity',
  name,
  change: 'disabled',
  impact: 'access',
  details: { id },
  remedy: 'Disable it again.',
  repeat: { method: 'POST', path: `entity/id/${id}`, body: { disabled: true } },
  resolvedBy: { member: 'disabled' },
});

/** Whether an entity, or the one that it was merged into, is disabled, or its logins were blocked when it went. */
export async function wasDisabled(present: ComparedView, id: string): Promise<boolean> {
  const successor = await entityOfToken(present, id);
  if (successor) return successor.disabled;
  return (await present.getParsed(wasDisabledKey(id), Boolean)) === true || wasDeletedByDirectory(present, id);
}

/** Returns the snapshot's entities that are gone, by ID. One that was merged into an enabled entity lives on. */
async function deletedEntities(states: ComparedStates): Promise<ReadonlyMap<string, Difference>> {
  const deleted = new Map<string, Difference>();
  for await (const [key, difference] of inTurns(states.differences)) {
    if (difference.isInReplaced || !isRecordOf(key, 'sys/identity/entity/')) continue;
    const id = key.slice(key.lastIndexOf('/') + 1);
    const successor = await entityOfToken(states.views('').replaced, id);
    if (!successor || successor.disabled) deleted.set(id, difference);
  }
  return deleted;
}

/** Finds the access that would come back with deleted entities, as revocations to repeat. */
export async function* accessOfDeletedEntities(
  present: PresentState,
  states: ComparedStates,
  describer: RecordDescriber,
): AsyncGenerator<Found> {
  const deleted = await deletedEntities(states);
  if (deleted.size === 0) return;
  const { replaced, surviving } = states.views('');
  for (const [id, difference] of deleted) {
    const key = entityKey(id);
    const place = await describer.locate(key);
    yield { object: batchTokensOf(id), place: { ...place, mount: TOKEN_MOUNT }, key, difference };
    const saved = await entityOfToken(surviving, id);
    if (saved && !saved.disabled && (await wasDisabled(replaced, id)))
      yield { object: disabledEntity(id, saved.name), place, key, difference };
  }
  // A token that the present state lacks is found by the comparison itself.
  for (const namespace of present.namespaces)
    for await (const { saltedId, accessor, entityId } of present.services.tokens.revocable.all(namespace)) {
      const entity = entityId === '' ? undefined : await entityOfToken(surviving, entityId);
      const difference = entity && deleted.get(entity.id);
      const key = tokenKey(saltedId);
      if (!difference || !(await surviving.getParsed(key, parseToken))) continue;
      const place = { namespace: namespace.path, mount: TOKEN_MOUNT };
      yield { object: serviceToken(accessor, saltedId), place, key, difference };
    }
}
