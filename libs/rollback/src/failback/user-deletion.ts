import { prefixOf } from '@coffer/core-router';
import type { PresentState } from '../comparison/present-state.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import type { StoredObject } from './stored-report.ts';

type Deletion = Awaited<ReturnType<PresentState['services']['tokens']['withdrawals']['deletionOf']>>;

/** Returns the deletion of a lost object's user, if the new primary has deleted that user since its promotion. */
export async function userDeletion(
  { barrier, raft }: RollbackDeps,
  state: PresentState,
  object: StoredObject,
): Promise<Deletion> {
  const entry = state.mountOf(object.key);
  const type = await state.typeOf(entry);
  if (object.type !== 'user' || !entry || !type) return undefined;
  const mount = { entry, prefix: prefixOf(entry), type };
  const deletion = await state.services.tokens.withdrawals.deletionOf(barrier, mount, {
    type: 'user',
    name: object.name,
  });
  if (!deletion) return undefined;
  const term = (await storedTerm(raft, deletion.key)) ?? 0;
  return term > object.sharedTerm ? deletion : undefined;
}
