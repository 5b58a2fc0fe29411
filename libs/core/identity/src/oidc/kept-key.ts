/* A restore keeps the pairs of signing keys: verifiers know them, and a former one may have leaked. */
import { EMPTY } from '@coffer/core-scheduler';
import { putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { withPairsOf } from '@coffer/signed-claims';
import { rotationIndex } from './named-key-store.ts';
import type { NamedKey } from './records.ts';

/** The snapshot's settings apply. A key that the snapshot lacks stays as it is. */
export async function keepNamedKey(record: DifferingRecord): Promise<KeptObject | undefined> {
  // The name begins with the ID of the namespace, as in the index.
  const { key, name, replaced, surviving, nowMs } = record;
  const present = await replaced.getJson<NamedKey>(key);
  if (!present) return undefined;
  const saved = await surviving.getJson<NamedKey>(key);
  const kept = saved ? withPairsOf(saved, present, nowMs) : present;
  if (!(await putMerged(record, kept))) return undefined;
  if (saved) surviving.delete(rotationIndex.key(saved.nextRotationMs, name));
  surviving.put(rotationIndex.key(kept.nextRotationMs, name), EMPTY);
  return { type: 'signing-key', name: name.slice(name.indexOf('/') + 1) };
}
