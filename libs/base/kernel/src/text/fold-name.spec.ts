import { foldName } from './fold-name.ts';

describe('foldName', () => {
  it.each([
    ['Ann', 'ann'],
    ['CAFÉ', 'café'],
    ['cafe\u0301', 'café'],
    ['\u212aelvin', 'kelvin'],
    ['ΟΔΟΣ', 'οδοσ'],
    [' a ', ' a '],
    ['\uff21', '\uff41'],
    ['M²™', 'm²™'],
  ])('folds %j to %j', (name, folded) => {
    expect(foldName(name)).toBe(folded);
  });

  it('folds what is folded no further, and beginnings as wholes, for all of Unicode', () => {
    const wrong: string[] = [];
    for (let code = 1; code < 0x110000; code++) {
      const letter = String.fromCodePoint(code);
      if (/[\p{Cn}\p{Co}\p{Cs}\p{Lo}]/u.test(letter)) continue;
      const alone = foldName(letter);
      for (const name of [letter, `a${letter}`, `${letter}\u0307\u0323`, `Σ${letter}Σ`]) {
        const folded = foldName(name);
        // Folding once more, or lowering the case, changes nothing.
        if (foldName(folded) !== folded || folded.toLowerCase() !== folded) wrong.push(`U+${code.toString(16)}`);
      }
      if (!/\p{M}/u.test(alone) && !foldName(`a${letter}b`).startsWith(`a${alone}`))
        wrong.push(`U+${code.toString(16)} folds by what follows`);
    }
    expect(wrong).toEqual([]);
  });

  it('takes linear time for marks without end', () => {
    // To put these in order would take minutes.
    const crowded = `A${'\u0300'.repeat(300_000)}${'\u0316'.repeat(300_000)}`;
    expect(foldName(crowded)).toBe(crowded.toLowerCase());
  });
});
