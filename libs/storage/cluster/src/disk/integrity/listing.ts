import { setImmediate } from 'node:timers/promises';
import { compareKeys, type KeyRange, type ListOptions } from '@coffer/storage';
import type { KeyIndex } from './key-index.ts';

/** Results between two turns of the event loop. */
const SLICE = 1024;

type Keys = Pick<KeyIndex, 'from'>;

/** See `Reader.list`. */
export function listNames(index: KeyIndex, folder: string, { after = '', limit }: ListOptions): Promise<string[]> {
  return collect(index, limit, (keys, last) => namesAfter(keys, folder, last ?? after));
}

/** See `Reader.keys`. */
export function listKeys(index: KeyIndex, { from, to, limit }: KeyRange): Promise<string[]> {
  return collect(index, limit, function* (keys, last) {
    for (const key of keys.from(last === undefined ? from : `${last}\0`)) {
      if (compareKeys(key, to) >= 0) return;
      yield key;
    }
  });
}

/** Skips the rest of each subfolder, so that the cost follows the number of names and not of descendants. */
function* namesAfter(keys: Keys, folder: string, after: string): Generator<string, void> {
  // '0' follows '/'.
  const behind = (name: string): Generator<string, void> =>
    keys.from(folder + (name.endsWith('/') ? `${name.slice(0, -1)}0` : `${name}\0`));
  let rest = behind(after);
  for (let key = rest.next().value; key !== undefined; key = rest.next().value) {
    // For the long prefixes of mounts, `startsWith` takes several times as long.
    const prefix = key.slice(0, folder.length);
    if (prefix !== folder) return;
    const slash = key.indexOf('/', folder.length);
    const name = key.slice(folder.length, slash < 0 ? undefined : slash + 1);
    yield name;
    if (slash >= 0) rest = behind(name);
  }
}

/**
 * The results as of the call, however many turns of the event loop they take.
 *
 * @param resultsAfter continues after the last result so far
 */
async function collect(
  index: KeyIndex,
  limit: number | undefined,
  resultsAfter: (keys: Keys, last: string | undefined) => Iterator<string, void>,
): Promise<string[]> {
  const found: string[] = [];
  let results = resultsAfter(index, undefined);
  while (found.length < (limit ?? Infinity)) {
    if (found.length === SLICE) results = resultsAfter(index.freeze(), found.at(-1));
    if (found.length > 0 && found.length % SLICE === 0) await setImmediate();
    const next = results.next();
    if (next.done) break;
    found.push(next.value);
  }
  return found;
}
