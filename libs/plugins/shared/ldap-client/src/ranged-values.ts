import type { Entry } from 'ldapts';
import { DirectoryError } from './directory-error.ts';

/** Active Directory returns 1,500 values in each. */
const RANGES_MAX = 100;

type Values = readonly (Buffer | string)[];

interface Range {
  readonly attribute: string;
  readonly values: Values;
  /** Index of the first value of the next range; undefined in the last one. */
  readonly next: number | undefined;
}

function rangesOf(entry: Entry): readonly Range[] {
  return Object.entries(entry).flatMap(([name, value]) => {
    const [, attribute, end] = /^(.+);range=\d+-(\d+|\*)$/i.exec(name) ?? [];
    const values = [value].flat();
    // The library adds each requested name, without values.
    if (attribute === undefined || values.length === 0) return [];
    return [{ attribute, values, next: end === '*' ? undefined : Number(end) + 1 }];
  });
}

/**
 * Completes the attributes that Active Directory returned in part, as `memberOf;range=0-1499`.
 *
 * @param read returns the same entry with one attribute
 * @throws DirectoryError
 */
export async function withAllRanges(
  entry: Entry,
  read: (attribute: string) => Promise<Entry | undefined>,
): Promise<Entry> {
  let whole = entry;
  for (const first of rangesOf(entry)) {
    const { attribute } = first;
    const ranges = [first.values];
    for (let { next } = first; next !== undefined;) {
      if (ranges.length === RANGES_MAX)
        throw DirectoryError.network(`${attribute} has more than ${String(RANGES_MAX)} ranges of values`);
      const part = await read(`${attribute};range=${String(next)}-*`);
      const [range] = part ? rangesOf(part) : [];
      ranges.push(range?.values ?? []);
      next = range?.next;
    }
    const name = Object.keys(entry).find((own) => own.toLowerCase() === attribute.toLowerCase()) ?? attribute;
    whole = { ...whole, [name]: ranges.flat() as Entry[string] };
  }
  return whole;
}
