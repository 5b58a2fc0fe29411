/**
 * Letters of a needle times those of a text for which the engine's own search is taken: it is many times as fast for
 * most, and takes the product for some, such as `aaa…b` in `aaa…`.
 */
const PRODUCT_MAX = 100_000;

/**
 * A text that is looked for in others, in time linear in both: clients choose them.
 *
 * The search is that of D. E. Knuth, J. H. Morris and V. R. Pratt, "Fast pattern matching in strings", 1977.
 */
export class Needle {
  readonly text: string;
  /** How much of the needle still fits after a letter that does not; made when it is first needed. */
  #borders: Int32Array | undefined;

  constructor(text: string) {
    this.text = text;
  }

  isIn(text: string): boolean {
    return this.indexIn(text) !== -1;
  }

  /** @param from where to begin @returns -1 where it is not */
  indexIn(text: string, from = 0): number {
    const { text: needle } = this;
    if (needle.length * (text.length - from) <= PRODUCT_MAX) return text.indexOf(needle, from);
    const borders = (this.#borders ??= bordersOf(needle));
    let fitting = 0;
    for (let at = from; at < text.length; at++) {
      const letter = text.charCodeAt(at);
      while (fitting > 0 && needle.charCodeAt(fitting) !== letter) fitting = borders[fitting - 1] ?? 0;
      if (needle.charCodeAt(fitting) === letter) fitting++;
      if (fitting === needle.length) return at + 1 - fitting;
    }
    return -1;
  }
}

/** For each beginning of the needle, the length of its longest part that it both begins and ends with. */
function bordersOf(needle: string): Int32Array {
  const borders = new Int32Array(needle.length);
  let length = 0;
  for (let at = 1; at < needle.length; at++) {
    const letter = needle.charCodeAt(at);
    while (length > 0 && needle.charCodeAt(length) !== letter) length = borders[length - 1] ?? 0;
    if (needle.charCodeAt(length) === letter) length++;
    borders[at] = length;
  }
  return borders;
}
