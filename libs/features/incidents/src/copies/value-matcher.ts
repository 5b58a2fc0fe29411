import { ValueFinder, formsOf, secretValuesOf, unguessableMatches } from '@coffer/byte-tools';
import type { Leaf } from '@coffer/byte-tools';
import { isLong, wordsOf } from '../leaked-values.ts';
import type { Admission, SearchedValues } from './guess-limits.ts';

export interface LeakedValues extends SearchedValues {
  /** Of the values, and of those that only a mark remembers. */
  readonly fingerprints: ReadonlySet<string>;
  /** Those that the caller named as a whole. If one is short, it counts as any word, and not only as a credential. */
  readonly named: ReadonlySet<string>;
  /** Whether some are long, and no generated keys: only a reader finds those in every ordinary text. */
  readonly hasPasswords: boolean;
}

/**
 * What a match may tell the caller of an object.
 *
 * - `reads`: nothing new, since it could read the object, or is a root token.
 * - `administers`: whole values and fields. It has `sudo` there, but even then no API returns a write-only field.
 * - `none`: the same, within the limits on guesses.
 */
export type Sight = 'reads' | 'administers' | 'none';

export interface Matches {
  /** Those that the caller may learn of. */
  readonly values: readonly string[];
  /** Those of them that only a reader may learn of, since guesses could spell the text that way. */
  readonly buried: readonly string[];
}

const NO_MATCHES: Matches = { values: [], buried: [] };

/** Matches the members of a role that hold statements. */
export const STATEMENTS = /statement/i;

/** The string literals of a statement, which may be in base64. */
const literalsOf = (text: string): readonly string[] =>
  [...formsOf(text)].flatMap((form) => form.split("'").filter((_, index) => index % 2 === 1));

/** Finds leaked values in texts, as far as the caller may learn of them. */
export class ValueMatcher {
  readonly #leaked: LeakedValues;
  readonly #admitted: ReadonlySet<string>;
  readonly #finder: ValueFinder;
  /** Too short to be told from a part of another text. */
  readonly #shortValues: ReadonlySet<string>;

  constructor(leaked: LeakedValues, { admitted }: Admission) {
    this.#leaked = leaked;
    this.#admitted = admitted;
    this.#finder = new ValueFinder(leaked.values.values().filter(isLong));
    this.#shortValues = new Set(leaked.values.values().filter((value) => !isLong(value)));
  }

  /** Whether a value is compared at all with an object. */
  isCompared(value: string, sight: Sight): boolean {
    return sight !== 'none' || this.#admitted.has(value);
  }

  /** @param sightOf is called only if a value occurs */
  matchesIn(leaf: Leaf, sightOf: () => Sight): Matches {
    const texts = [leaf.text, leaf.name];
    const anywhere = texts.flatMap((text) => [...this.#finder.valuesIn(text)]);
    const short = this.#shortValuesIn(leaf);
    if (anywhere.length + short.length === 0) return NO_MATCHES;
    const sight = sightOf();
    const unguessable = new Set(texts.flatMap((text) => [...this.#finder.valuesIn(text, unguessableMatches)]));
    if (sight === 'reads')
      return { values: [...anywhere, ...short], buried: anywhere.filter((value) => !unguessable.has(value)) };
    return { values: [...unguessable, ...short].filter((value) => this.isCompared(value, sight)), buried: [] };
  }

  #shortValuesIn(leaf: Leaf): readonly string[] {
    if (this.#shortValues.size === 0) return [];
    const words = [leaf.text, ...wordsOf(leaf.text)].filter((word) => this.#leaked.named.has(word));
    const literals = STATEMENTS.test(leaf.name) ? literalsOf(leaf.text) : [];
    const candidates = [...secretValuesOf(leaf), ...words, ...literals];
    return candidates.filter((candidate) => this.#shortValues.has(candidate));
  }
}
