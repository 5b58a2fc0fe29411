import type { KeyRange, ListOptions } from '@coffer/storage';

/** Where a listing of a folder begins, in bytes: with the first name after `after`. */
export function startOfListing(prefix: string, after: string | undefined): Buffer {
  const slash = after?.indexOf('/') ?? -1;
  // A folder is left behind whole: '0' follows '/'.
  if (after !== undefined && slash !== -1) return Buffer.from(`${prefix}${after.slice(0, slash)}0`);
  return Buffer.from(`${prefix}${after ?? ''}\u0000`);
}

/** The first key behind a folder, in bytes; undefined of the root, which has no end. */
export function endOfFolder(prefix: string): Buffer | undefined {
  return prefix === '' ? undefined : Buffer.from(`${prefix.slice(0, -1)}0`);
}

/** The name that a key has in a folder: a folder's own with its slash. */
export function nameIn(prefix: string, key: Buffer): string {
  const rest = key.toString().slice(prefix.length);
  const slash = rest.indexOf('/');
  return slash === -1 ? rest : rest.slice(0, slash + 1);
}

/**
 * The page of a listing that was asked for.
 *
 * @param names all of them, in any order
 */
export function pageOfNames(names: readonly string[], { after, limit }: ListOptions): string[] {
  // With a slash in it, a folder is left behind whole.
  const behind = after?.includes('/') ? after.slice(0, after.indexOf('/') + 1) : (after ?? '');
  return sortedBetween(names, (name) => name.compare(Buffer.from(behind)) > 0, limit);
}

/**
 * The page of a range that was asked for.
 *
 * @param keys at least all of the range, in any order
 */
export function pageOfKeys(keys: readonly string[], { from, to, limit }: KeyRange): string[] {
  const [first, end] = [Buffer.from(from), Buffer.from(to)];
  return sortedBetween(keys, (key) => key.compare(first) >= 0 && key.compare(end) < 0, limit);
}

function sortedBetween(texts: readonly string[], isWithin: (text: Buffer) => boolean, limit: number | undefined) {
  const found = texts.map((text) => Buffer.from(text)).filter(isWithin);
  return found
    .sort((a, b) => a.compare(b))
    .slice(0, limit)
    .map(String);
}
