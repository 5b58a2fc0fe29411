/*
 * Withdrawals that only a restore repeats. After a failover, the new primary may have built on the withdrawn object, so
 * an operator decides. A restored state serves nobody until they are done.
 */
import { hasNamespaceIn } from '@coffer/core-namespaces';
import { entityByName } from '@coffer/core-parts';
import { namespaceIdOf } from '@coffer/core-records';
import { BATCH_KEY_TYPE } from '@coffer/core-tokens';
import { keepPresent } from '@coffer/sdk';
import type { ComparedView, LostObject, ReadableView } from '@coffer/sdk';
import type { RestoredStates } from './restored-states.ts';

/** What the requests of one restore depend on. */
export interface RestoreFacts {
  readonly states: RestoredStates;
  readonly replaced: ReadableView;
  /** The snapshot has a derivation key that has been replaced since. */
  readonly hasFormerDerivationKey: boolean;
}

/** The rotation also retires all batch token keys. */
const DERIVATION_KEY: LostObject = {
  type: 'derivation-key',
  name: 'rotate/derivation-key',
  change: 'rotated',
  impact: 'access',
  remedy: 'Run "coffer operator derivation-key -rotate".',
  repeat: { method: 'POST', path: 'rotate/derivation-key' },
};

/**
 * Creates a disabled entity that the snapshot lacks. Its aliases follow: see `aliasesOfDisabledEntities`.
 *
 * @returns undefined if the snapshot lacks its namespace, too
 */
export async function withNewEntity(object: LostObject, surviving: ComparedView): Promise<LostObject | undefined> {
  const id = String(object.details?.id);
  const namespaceId = namespaceIdOf(id);
  if (!(await hasNamespaceIn(surviving, namespaceId))) return undefined;
  const isNameTaken = (await entityByName(surviving, namespaceId, object.name)) !== undefined;
  const [uuid] = id.split('.');
  const body = { id: uuid, name: isNameTaken ? undefined : object.name, disabled: true };
  return { ...object, repeat: { method: 'POST', path: 'entity/import', body }, resolvedBy: { member: 'disabled' } };
}

/** Returns an object with the request that a restore sends, or undefined if the snapshot gives no access back. */
export async function withRestoreRequest(
  object: LostObject,
  key: string,
  facts: RestoreFacts,
): Promise<LostObject | undefined> {
  if (object.repeatAfterRestore) return { ...object, repeat: object.repeatAfterRestore };
  if (object.type === BATCH_KEY_TYPE) {
    if (facts.hasFormerDerivationKey) return DERIVATION_KEY;
    await keepPresent({ key, replaced: facts.replaced, surviving: facts.states.writable('') });
    return undefined;
  }
  const isNewDisabledEntity = object.type === 'entity' && object.change === 'disabled' && !object.repeat;
  return isNewDisabledEntity ? withNewEntity(object, facts.states.views('').surviving) : object;
}
