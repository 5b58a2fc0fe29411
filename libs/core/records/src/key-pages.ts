import { loopShare } from '@coffer/kernel';
import type { Reader } from '@coffer/storage';

/**
 * The keys that begin with a prefix, in their order and some at a time, so that there may be many. What is deleted on
 * the way does no harm.
 *
 * @param limit keys in a page
 * @param start where to begin, after the prefix
 */
export async function* keyPages(
  reader: Pick<Reader, 'keys'>,
  prefix: string,
  limit: number,
  start = '',
): AsyncGenerator<readonly string[]> {
  const to = `${prefix}\u{10ffff}`;
  for (let from = prefix + start; ;) {
    const keys = await reader.keys({ from, to, limit });
    const last = keys.at(-1);
    if (last === undefined) return;
    yield keys;
    from = `${last}\u0000`;
  }
}

const COUNTED_PAGE = 1024;

/** How many keys begin with a prefix. Others have their turn in between. */
export async function countKeys(reader: Pick<Reader, 'keys'>, prefix: string): Promise<number> {
  let count = 0;
  for await (const keys of keyPages(reader, prefix, COUNTED_PAGE)) {
    await loopShare();
    count += keys.length;
  }
  return count;
}
