import { CORE_PARTS } from './core-parts.ts';
import { inOrder } from './in-order.ts';

const names = (parts: readonly { readonly name: string }[]): readonly string[] => parts.map(({ name }) => name);

describe('the order of parts', () => {
  it('has each after those that it needs, whatever the order of the list', () => {
    const parts = [
      { name: 'c', needs: ['a', 'b'] },
      { name: 'b', needs: ['a'] },
      { name: 'a', needs: [] },
    ];
    expect(names(inOrder(parts))).toEqual(['a', 'b', 'c']);
    expect(names(inOrder(parts.toReversed()))).toEqual(['a', 'b', 'c']);
  });

  it('is refused where parts need each other, or one that is not there', () => {
    const circle = [
      { name: 'a', needs: ['b'] },
      { name: 'b', needs: ['a'] },
    ];
    expect(() => inOrder(circle)).toThrow('a, b, a');
    expect(() => inOrder([{ name: 'a', needs: ['b'] }])).toThrow('b, which a needs');
  });

  it('is found for the parts of the core', () => {
    expect(names(inOrder(CORE_PARTS)).toSorted()).toEqual(names(CORE_PARTS).toSorted());
  });
});
