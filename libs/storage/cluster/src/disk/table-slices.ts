import { compareKeys } from '@coffer/storage';
import type { Level } from './open-level.ts';

const TABLES_PER_SLICE = 2;
/** Every key begins with an ASCII character. */
export const FIRST_KEY = '\0';
export const LAST_KEY = '\x7f';
/** In a line such as ` 17:2048['first' @ 5 : 1 .. 'last' @ 9 : 1]`, with `\xNN` for unprintable bytes. */
const TABLE_START = /^ \d+:\d+\['(.*?)' @ /gm;

const unescaped = (key: string): string =>
  key.replaceAll(/\\x([0-9a-f]{2})/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));

/**
 * Divides a range into slices of a few tables. Given a wide range, LevelDB may rewrite a whole level in one
 * compaction, which needs as much free space as there is data.
 */
export function tableSlices(
  db: Pick<Level, 'getProperty'>,
  first: string,
  last: string,
): readonly (readonly [string, string])[] {
  const bounds = [...db.getProperty('leveldb.sstables').matchAll(TABLE_START)]
    .map(([, key = '']) => unescaped(key))
    .sort()
    .filter((_, at) => at % TABLES_PER_SLICE === 0)
    .map((bytes) => Buffer.from(bytes, 'latin1').toString())
    .filter((key) => compareKeys(first, key) < 0 && compareKeys(key, last) < 0);
  return [first, ...bounds].map((from, at) => [from, bounds[at] ?? last]);
}
