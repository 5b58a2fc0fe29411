import { untyped } from '../value.ts';
import type { Value } from '../value.ts';
import type { Flags } from './flags.ts';

/** Larger widths, precisions and numbers of arguments are none (`fmt` has the same bound). */
const NUMBER_MAX = 1_000_000;

/** What is written of a directive that is wrong, before its verb. */
export interface Directive {
  readonly flags: Flags;
  readonly mistakes: string;
}

/** A width or a precision; `*` takes it from the values. */
interface Numeral {
  readonly value: number | undefined;
  readonly isStar: boolean;
  readonly isDigits: boolean;
}

/** Reads the directives of a format one after the other: `%-8.3f`, `%[2]*.[1]*f`. */
export class DirectiveReader {
  readonly #format: string;
  readonly #values: readonly Value[];
  /** Where the next part of the format begins. */
  at = 0;
  /** Which value comes next. */
  next = 0;
  /** An index was used: then not all values have to be. */
  isReordered = false;
  /** Whether the last directive names a value that is there. */
  isGood = true;
  #isAfterIndex = false;

  constructor(format: string, values: readonly Value[]) {
    this.#format = format;
    this.#values = values;
  }

  /** What stands between `%` and its verb. */
  read(): Directive {
    this.isGood = true;
    this.#isAfterIndex = false;
    const signs = this.#take(/[-+# 0]*/y);
    this.#index();
    const wide = this.#number();
    if (wide.isDigits && this.#isAfterIndex) this.isGood = false;
    if (wide.isStar) this.#isAfterIndex = false;
    const hasPrecision = this.#format[this.at] === '.' && this.at + 1 < this.#format.length;
    const exact = hasPrecision ? this.#precision() : undefined;
    if (!this.#isAfterIndex) this.#index();
    const isNegative = (wide.value ?? 0) < 0;
    const precision = exact && (exact.isStar ? exact.value : (exact.value ?? 0));
    const isRefused = precision !== undefined && precision < 0;
    return {
      flags: {
        sharp: signs.includes('#'),
        plus: signs.includes('+'),
        space: signs.includes(' '),
        minus: signs.includes('-') || isNegative,
        zero: signs.includes('0') && !isNegative,
        width: wide.value === undefined ? undefined : Math.abs(wide.value),
        precision: isRefused ? undefined : precision,
      },
      mistakes:
        (wide.isStar && wide.value === undefined ? '%!(BADWIDTH)' : '') +
        (exact?.isStar && (precision === undefined || isRefused) ? '%!(BADPREC)' : ''),
    };
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.at;
    const text = pattern.exec(this.#format)?.[0] ?? '';
    this.at += text.length;
    return text;
  }

  /** `[2]` makes the second value the next one. */
  #index(): void {
    const text = this.#take(/\[(?:[^\]]*\])?/y);
    this.#isAfterIndex = false;
    if (text === '') return;
    this.isReordered = true;
    const digits = /^\[(\d{1,7})\]$/.exec(text)?.[1];
    const number = Number(digits ?? 0);
    if (number >= 1 && number <= this.#values.length) this.next = number - 1;
    else this.isGood = false;
    this.#isAfterIndex = digits !== undefined;
  }

  #precision(): Numeral {
    this.at++;
    if (this.#isAfterIndex) this.isGood = false;
    this.#index();
    const exact = this.#number();
    if (exact.isStar) this.#isAfterIndex = false;
    return exact;
  }

  #number(): Numeral {
    const text = this.#take(/\*|\d+/y);
    const isStar = text === '*';
    const value = isStar ? untyped(this.#values[this.next]) : text === '' ? undefined : BigInt(text);
    if (isStar && this.next < this.#values.length) this.next++;
    const isNumber = typeof value === 'bigint' && value <= NUMBER_MAX && value >= -NUMBER_MAX;
    return { value: isNumber ? Number(value) : undefined, isStar, isDigits: !isStar && text !== '' };
  }
}
