import type { FlagValues } from '../flags.ts';

/**
 * The message of a search without a result. It repeats the filters that were given, so that a mistake in one shows.
 *
 * @param textFlags filters whose values are repeated
 * @param otherFlags filters that are only named, such as those with a secret value
 */
export function noMatch(
  noun: string,
  flags: FlagValues,
  textFlags: readonly string[],
  otherFlags: readonly string[],
): string {
  const filters = [
    ...textFlags.filter((name) => flags.text(name)).map((name) => `-${name}=${JSON.stringify(flags.text(name))}`),
    ...otherFlags.filter((name) => flags.has(name)).map((name) => `-${name}`),
  ];
  return filters.length === 0 ? `No ${noun} found` : `No ${noun} found for ${filters.join(' ')}`;
}
