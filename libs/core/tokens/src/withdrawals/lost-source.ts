/* Describes the records that end the tokens of a deleted user or role, or of a disabled or moved auth method. */
import type { Comparison } from '@coffer/core-api';
import { lostVersions } from '@coffer/sdk';
import type { LostObject, LostRecord } from '@coffer/sdk';
import type { SourceRecord } from './withdrawal-records.ts';

/** The type of the object. */
export const ENDED_TOKENS = 'ended-tokens';

const REMEDY_FOR_GRANT =
  'This user or role was deleted, and the tokens that this ended work again. Delete it, and create it again if it is ' +
  'needed. If it does not exist, create it first.';
const REMEDY_FOR_MOUNT =
  'The auth method at this path was moved or disabled, and the batch tokens that this ended work again. Move or ' +
  'disable it again.';

/** A deletion clears all marks, so a record without them was last written by one. */
const isLastWriteDeletion = (record: SourceRecord | undefined): boolean =>
  record?.generation !== undefined && !record.isNarrowed && !record.hasGainedPolicy && !record.hasTighterBindings;

/** Only this record shows that something was deleted and created again, if its settings are the same. */
export async function lostSource(
  record: LostRecord,
  { isFromBeforeFork }: Pick<Comparison, 'isFromBeforeFork'>,
): Promise<LostObject | undefined> {
  const [replaced, surviving] = await lostVersions<SourceRecord>(record);
  if (replaced?.generation === undefined || replaced.generation === surviving?.generation) return undefined;
  const hasEndedOnBoth = !isFromBeforeFork(record.key) && isLastWriteDeletion(surviving);
  if (hasEndedOnBoth) return undefined;
  const { prefix = '', name = '' } = replaced.origin ?? {};
  return {
    type: ENDED_TOKENS,
    name: prefix + name || record.name,
    change: 'revoked',
    impact: 'access',
    remedy: name === '' ? REMEDY_FOR_MOUNT : REMEDY_FOR_GRANT,
    resolvedBy: { member: 'generation', otherThan: surviving?.generation },
  };
}
