import { Needle } from '@coffer/kernel';

/**
 * A pattern in which each `*` stands for any text, also for none. All else, case included, must be the same. It is read
 * once, and then takes time linear in a text.
 */
export class Glob {
  readonly #first: string;
  /** Undefined: there is no `*`. */
  readonly #last: string | undefined;
  readonly #between: readonly Needle[];
  readonly #lengthMin: number;

  constructor(pattern: string) {
    const [first = '', ...rest] = pattern.split('*');
    this.#first = first;
    this.#last = rest.pop();
    this.#between = rest.filter((piece) => piece !== '').map((piece) => new Needle(piece));
    this.#lengthMin = pattern.replaceAll('*', '').length;
  }

  fits(text: string): boolean {
    const last = this.#last;
    if (last === undefined) return text === this.#first;
    if (text.length < this.#lengthMin || !text.startsWith(this.#first) || !text.endsWith(last)) return false;
    const end = text.length - last.length;
    let at = this.#first.length;
    for (const piece of this.#between) {
      const found = piece.indexIn(text, at);
      if (found < 0 || found + piece.text.length > end) return false;
      at = found + piece.text.length;
    }
    return true;
  }
}
