import { describe, expect, it } from '@jest/globals';
import { onceForEach } from './once-for-each.ts';

describe('onceForEach', () => {
  it('makes one thing of each object, and keeps it', () => {
    let made = 0;
    const numbered = onceForEach((of: { readonly name: string }) => ({ name: of.name, number: made++ }));
    const [first, second] = [{ name: 'a' }, { name: 'a' }];
    expect([first, second, first].map(numbered)).toEqual([
      { name: 'a', number: 0 },
      { name: 'a', number: 1 },
      { name: 'a', number: 0 },
    ]);
    expect(numbered(first)).toBe(numbered(first));
  });

  it('tries again after a failure', () => {
    let isBroken = true;
    const make = onceForEach((of: object) => {
      if (isBroken) throw new Error('broken');
      return { of };
    });
    const record = {};
    expect(() => make(record)).toThrow('broken');
    isBroken = false;
    expect(make(record)).toEqual({ of: record });
  });
});
