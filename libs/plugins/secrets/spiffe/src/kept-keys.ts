/* A restore keeps the signing keys: verifiers know them, and a former one may have leaked. */
import { putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { withPairsOf } from '@coffer/signed-claims';
import { configs } from './records.ts';
import { KEYS, rotation } from './rotation.ts';

/** The snapshot's settings apply. A configuration that the snapshot lacks stays as it is. */
export async function keepKeys(record: DifferingRecord): Promise<KeptObject | undefined> {
  const { replaced, surviving, nowMs } = record;
  const present = await configs.get(replaced);
  if (!present) return undefined;
  const saved = await configs.get(surviving);
  const kept = saved ? { ...saved, keys: withPairsOf(saved.keys, present.keys, nowMs) } : present;
  if (!(await putMerged(record, kept))) return undefined;
  await rotation.at(record, surviving, KEYS, kept.keys.nextRotationMs);
  return { type: 'signing-key', name: kept.trustDomain };
}
