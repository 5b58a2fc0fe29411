/** Longer than any option's name. */
const LENGTH_MAX = 64;

/** Without case and punctuation: `dryRun`, `--dry-run` and `dry_run` are one name. */
export const normalizedName = (name: string): string =>
  name
    .slice(0, LENGTH_MAX)
    .toLowerCase()
    .replace(/[^a-z0-9]/g, '');

/** The words of a name, in lower case: `maxTTL`, `max-ttl` and `max_ttl` have the same. */
export const wordsOfName = (name: string): readonly string[] =>
  name
    .slice(0, LENGTH_MAX)
    .replace(/([a-z0-9])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .match(/[a-z0-9]+/g) ?? [];

/** Whether a letter is missing, added, replaced or swapped with the next one; up to two in a long name. */
export const isTypoOf = (sent: string, name: string): boolean =>
  name.length > 2 && isWithinEdits(sent, name, name.length > 9 ? 2 : 1);

function isWithinEdits(a: string, b: string, edits: number): boolean {
  if (a === b) return true;
  if (edits === 0 || Math.abs(a.length - b.length) > edits) return false;
  let at = 0;
  while (a[at] === b[at]) at++;
  const skipping = (ofA: number, ofB: number): boolean =>
    isWithinEdits(a.slice(at + ofA), b.slice(at + ofB), edits - 1);
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at];
  return skipping(1, 1) || skipping(1, 0) || skipping(0, 1) || (isSwapped && skipping(2, 2));
}
