import { Needle } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import { wordsOf } from './condition-words.ts';
import type { Word } from './condition-words.ts';

/** Tells whether a thing is one of those that are meant. */
export type Condition<T> = (thing: T) => boolean;
/** Gives a part of a thing, as JSON has it; undefined where it has none. */
type Selector<T> = (thing: T) => unknown;

/** What conditions of one kind may speak of. */
export interface ConditionTerms<T> {
  /** Begins each error. */
  readonly field: string;
  /** What an error says was expected in the place of a selector. */
  readonly selectors: string;
  /** @param names of `a.b` or `"/a/b"` @returns undefined for a part that no thing has */
  select(names: readonly string[]): Selector<T> | undefined;
  /** For `matches`. @throws RequestError */
  pattern(source: string): (text: string) => boolean;
}

/** Comparisons, words between them and parentheses: each costs something for each thing. */
const PARTS_MAX = 60;

/**
 * Parses a condition in the language of go-bexpr: `==`, `!=`, `contains`, `in`, `matches`, `is empty`, `and`, `or`,
 * `not` and parentheses. A part that is missing is empty, and equals, contains and matches nothing.
 *
 * @param text '' holds of everything
 * @throws RequestError `bad-request`, saying what was expected
 */
export function parseCondition<T>(text: string, terms: ConditionTerms<T>): Condition<T> {
  const words = wordsOf(text, terms.field);
  return words.length === 0 ? () => true : new ConditionParser(words, terms).parse();
}

/** The names in a JSON pointer (RFC 6901), which begins with a slash. */
export const namesOfPointer = (pointer: string): readonly string[] =>
  pointer
    .slice(1)
    .split('/')
    .map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));

class ConditionParser<T> {
  readonly #words: readonly Word[];
  readonly #terms: ConditionTerms<T>;
  #at = 0;
  #parts = 0;

  constructor(words: readonly Word[], terms: ConditionTerms<T>) {
    this.#words = words;
    this.#terms = terms;
  }

  parse(): Condition<T> {
    const condition = this.#either();
    if (this.#next) throw this.#expected('"and", "or" or the end');
    return condition;
  }

  get #next(): Word | undefined {
    return this.#words[this.#at];
  }

  /** Takes words if they are the next ones. */
  #take(...texts: readonly string[]): boolean {
    const fits = texts.every((text, index) => {
      const word = this.#words[this.#at + index];
      return word?.text === text && word.kind !== 'text';
    });
    if (fits) this.#at += texts.length;
    return fits;
  }

  #expected(what: string): Error {
    const { text, at } = this.#next ?? { text: 'the end', at: undefined };
    const place = at === undefined ? '' : ` at character ${String(at + 1)}`;
    return badRequest(`${this.#terms.field}: expected ${what}${place}, found ${at === undefined ? text : `"${text}"`}`);
  }

  #either(): Condition<T> {
    const first = this.#both();
    if (!this.#take('or')) return first;
    const second = this.#deeper(() => this.#either());
    return (thing) => first(thing) || second(thing);
  }

  #both(): Condition<T> {
    const first = this.#single();
    if (!this.#take('and')) return first;
    const second = this.#deeper(() => this.#both());
    return (thing) => first(thing) && second(thing);
  }

  #single(): Condition<T> {
    if (this.#take('not')) {
      const inner = this.#deeper(() => this.#single());
      return (thing) => !inner(thing);
    }
    if (!this.#take('(')) return this.#comparison();
    const inner = this.#deeper(() => this.#either());
    if (!this.#take(')')) throw this.#expected('")"');
    return inner;
  }

  #deeper(parse: () => Condition<T>): Condition<T> {
    this.#count();
    return parse();
  }

  #count(): void {
    if (++this.#parts > PARTS_MAX)
      throw badRequest(
        `${this.#terms.field}: expected at most ${String(PARTS_MAX)} conditions, operators and parentheses`,
      );
  }

  #comparison(): Condition<T> {
    this.#count();
    if (this.#isTurned()) return this.#turned();
    const part = this.#selector();
    if (this.#take('is', 'empty')) return tested(part, isEmpty, true);
    if (this.#take('is', 'not', 'empty')) return tested(part, isEmpty, false);
    if (this.#take('==')) return tested(part, equals(this.#value()), true);
    if (this.#take('!=')) return tested(part, equals(this.#value()), false);
    if (this.#take('contains')) return tested(part, holds(this.#value()), true);
    if (this.#take('not', 'contains')) return tested(part, holds(this.#value()), false);
    if (this.#take('matches')) return tested(part, this.#pattern(), true);
    if (this.#take('not', 'matches')) return tested(part, this.#pattern(), false);
    throw this.#expected('"==", "!=", "contains" or "is empty"');
  }

  /** Whether the value comes first: `"app" in data_path`, which is `data_path contains "app"`. */
  #isTurned(): boolean {
    const [second, third] = this.#words.slice(this.#at + 1, this.#at + 3);
    const isIn = (word: Word | undefined): boolean => word?.kind === 'name' && word.text === 'in';
    return isIn(second) || (second?.kind === 'name' && second.text === 'not' && isIn(third));
  }

  #turned(): Condition<T> {
    const value = this.#value();
    const isWanted = this.#take('in');
    if (!isWanted) this.#take('not', 'in');
    return tested(this.#selector(), holds(value), isWanted);
  }

  #selector(): Selector<T> {
    const { kind, text = '' } = this.#next ?? {};
    const names = kind === 'text' && text.startsWith('/') ? namesOfPointer(text) : text.split('.');
    const selector = this.#terms.select(names);
    if (!selector) throw this.#expected(this.#terms.selectors);
    this.#at++;
    return selector;
  }

  #pattern(): Test {
    const matches = this.#terms.pattern(this.#value());
    return (part) => typeof part === 'string' && matches(part);
  }

  #value(): string {
    const word = this.#next;
    if (!word || word.kind === 'sign') throw this.#expected('a value');
    this.#at++;
    return word.text;
  }
}

type Test = (part: unknown) => boolean;

const tested =
  <T>(select: Selector<T>, test: Test, isWanted: boolean): Condition<T> =>
  (thing) =>
    test(select(thing)) === isWanted;

const isEmpty: Test = (part) =>
  typeof part === 'object' && part !== null ? Object.keys(part).length === 0 : (part ?? '') === '';

const equals =
  (value: string): Test =>
  (part) =>
    (typeof part === 'number' || typeof part === 'boolean' ? String(part) : part) === value;

/** A text holds its pieces, a list its items, and an object its names. */
function holds(value: string): Test {
  const [needle, isValue] = [new Needle(value), equals(value)];
  return (part) => {
    if (typeof part === 'string') return needle.isIn(part);
    if (Array.isArray(part)) return part.some(isValue);
    return typeof part === 'object' && part !== null && Object.hasOwn(part, value);
  };
}
