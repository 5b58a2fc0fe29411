import { TemplateError, runesOf } from '@coffer/go-template';
import type { Random } from '@coffer/kernel';
import { of } from '../define.ts';
import type { Functions } from '../define.ts';

/** The widest range that `Random` draws from. */
const RANGE_MAX = 2n ** 48n - 1n;

function shuffled(text: string, random: Random): string {
  const left = [...runesOf(text)];
  return Array.from({ length: left.length }, () => left.splice(random.below(left.length), 1)[0]).join('');
}

/** The functions of sprig that give another result each time. */
export const sprigChance = (random: Random): Functions => ({
  sprig_randInt: of(['int', 'int'], (min, max) => {
    if (max <= min || max - min > RANGE_MAX)
      throw new TemplateError('expected a maximum above the minimum, by less than 2^48');
    return min + BigInt(random.below(Number(max - min)));
  }),
  sprig_shuffle: of(['string'], (text) => shuffled(text, random)),
});
