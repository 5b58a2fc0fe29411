import { isNameOf } from '@coffer/kernel/printed-name';

/** Something that the palette leads to, or does. */
export interface Choice {
  readonly group: string;
  readonly name: string;
  readonly note?: string;
  /** A person's names as other screens print them. The whole of any of their spellings finds the choice. */
  readonly printedNames?: readonly string[];
  readonly run: () => unknown;
}

const SHOWN_MAX = 14;

/** Undefined: it does not fit. Words may come in any order; a lower number is the better fit. */
function scoreOf({ name, note = '' }: Choice, words: readonly string[]): number | undefined {
  const text = `${name} ${note}`.toLowerCase();
  let score = name.length / 100;
  for (const word of words) {
    const at = text.indexOf(word);
    if (at < 0) return undefined;
    if (at > 0 && !/[\s/_-]/.test(text[at - 1] ?? '')) score += 10;
  }
  return score;
}

/** What fits best, in groups. */
export function ranked(choices: readonly Choice[], query: string): readonly Choice[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const scored = choices.flatMap((choice) => {
    const score = choice.printedNames?.some((name) => isNameOf(name, query.trim())) ? 0 : scoreOf(choice, words);
    return score === undefined ? [] : [{ choice, score }];
  });
  const best = words.length === 0 ? scored : scored.sort((a, b) => a.score - b.score);
  const groups = Map.groupBy(best.slice(0, SHOWN_MAX), ({ choice }) => choice.group);
  return [...groups.values()].flat().map(({ choice }) => choice);
}
