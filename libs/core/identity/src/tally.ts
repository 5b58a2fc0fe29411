import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { IndexReader, RecordWriter } from './reader.ts';

const parseNumbers = (bytes: Uint8Array): readonly number[] => parseFrozen(bytes) as readonly number[];

const sums = (one: readonly number[], other: readonly number[]): readonly number[] =>
  Array.from({ length: Math.max(one.length, other.length) }, (_, at) => (one[at] ?? 0) + (other[at] ?? 0));

/**
 * Adds numbers to a tally. It is kept in 16 parts, by the first digit of a random id: two logins at the same time
 * rarely wait for each other.
 *
 * @param prefix of the tally; ends with `/`
 */
export async function addToTally(
  tx: RecordWriter,
  prefix: string,
  id: string,
  numbers: readonly number[],
): Promise<void> {
  const key = prefix + id.slice(0, 1);
  const after = sums(numbers, (await tx.getParsed(key, parseNumbers)) ?? []);
  if (after.some((number) => number !== 0)) tx.put(key, encodeJson(after));
  else tx.delete(key);
}

/** The sums of all parts of the tallies below a prefix; nothing where there are none. */
export async function readTally(reader: IndexReader, prefix: string): Promise<readonly number[]> {
  const keys = await reader.keys({ from: prefix, to: `${prefix}~` });
  const parts = await Promise.all(keys.map((key) => reader.getParsed(key, parseNumbers)));
  return parts.reduce<readonly number[]>((sum, part = []) => sums(sum, part), []);
}
