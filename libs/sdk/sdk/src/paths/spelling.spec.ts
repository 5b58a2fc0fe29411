import { foldName, foldPath, policyName, spell } from './spelling.ts';

describe('policyName', () => {
  it('leaves one spelling of root', () => {
    for (const name of ['root', ' Root', 'ro\u200bot', 'ROOT\u0000', '\troot', 'r\u00adoot', '\u200b root\ud800'])
      expect([name, policyName(name)]).toEqual([name, 'root']);
  });

  it('is the folded name for all that a path can hold, but for space around it', () => {
    const wrong: string[] = [];
    for (let code = 1; code < 0x110000; code++) {
      const letter = String.fromCodePoint(code);
      if (/[\p{Cn}\p{Co}\p{Lo}]|[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/u.test(letter)) continue;
      for (const name of [`a${letter}b`, ...(letter.trim() === '' ? [] : [letter, `A${letter}`, `${letter}A`])])
        if (policyName(name) !== foldName(name)) wrong.push(`U+${code.toString(16)}`);
    }
    expect(wrong).toEqual([]);
  });
});

describe('spell', () => {
  it('spells texts and the items of lists, and nothing else', () => {
    expect(spell(['A', 1], 'folded')).toEqual(['a', 1]);
    expect(spell({ a: 'A' }, 'folded')).toEqual({ a: 'A' });
    expect([spell('60m', 'duration'), spell('never', 'duration')]).toEqual(['3600', 'never']);
    expect(spell('/a/b//', 'folder')).toBe('a/b');
  });
});

describe('foldPath', () => {
  it('folds names where they stand, below a mount', () => {
    expect(foldPath('KV/Users/Ann/X', { single: [1], restFrom: Number.POSITIVE_INFINITY }, 1)).toBe('KV/Users/ann/X');
    const folder = { single: [], restFrom: Number.POSITIVE_INFINITY, folderFrom: 1 };
    for (const [path, spelled] of [
      ['sys/mounts/KV/', 'sys/mounts/KV'],
      ['sys/mounts/a/b//', 'sys/mounts/a/b'],
      ['sys/mounts/', 'sys/mounts/'],
      ['sys/mounts/a*', 'sys/mounts/a*'],
    ] as const)
      expect(foldPath(path, folder, 1)).toBe(spelled);
    expect(foldPath('KV/Acl/A/B/', { single: [], restFrom: 1 }, 1)).toBe('KV/Acl/a/b/');
  });
});
