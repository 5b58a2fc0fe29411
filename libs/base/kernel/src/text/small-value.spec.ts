import { SLICE_LENGTH } from '../scheduling/slices.ts';
import { isSmallValue } from './small-value.ts';

const long = 'x'.repeat(SLICE_LENGTH + 1);
const cycle: unknown[] = [];
cycle.push(cycle, { cycle });

describe('isSmallValue', () => {
  it.each<[string, boolean, unknown]>([
    ['a secret', true, { data: { password: 'x'.repeat(4000), ports: [1, 2], none: null } }],
    ['256 items', true, Array(256).fill(0)],
    ['257 items', false, Array(257).fill(0)],
    ['many members in few lists', false, Array(20).fill(Array(20).fill(0))],
    ['a long text below', false, { a: [{ b: long }] }],
    ['texts that are long together', false, Array(10).fill('x'.repeat(7000))],
    ['a long name', false, { [long]: 1 }],
    ['many bytes', false, { body: Buffer.from(long) }],
    ['a cycle', false, cycle],
  ])('%s: %s', (_, isSmall, value) => {
    expect(isSmallValue(value)).toBe(isSmall);
  });
});
