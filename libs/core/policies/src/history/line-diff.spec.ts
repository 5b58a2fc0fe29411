import { numbers } from '../plain-rules.fixture.ts';
import { lineDiff } from './line-diff.ts';

it('marks only the lines that changed', () => {
  expect(lineDiff('a\nb\nc\nd\n', 'a\nx\nc\n')).toBe(' a\n-b\n+x\n c\n-d\n');
});

it('shows texts with too many changes as replaced whole', () => {
  expect(lineDiff('a\n', `a\n${'b\n'.repeat(1000)}`)).toMatch(/^ a\n\+b\n/);
  expect(lineDiff('a\n', `a\n${'b\n'.repeat(1001)}`)).toMatch(/^-a\n\+a\n\+b\n/);
});

it('holds both texts, whatever their size', () => {
  const below = numbers(1);
  const text = (length: number) => Array.from({ length }, () => `${'-'.repeat(below(3))}\n`).join('');
  for (let round = 0; round < 200; round++) {
    const size = () => (round === 0 ? 2000 : below(8));
    const [before, after] = [text(size()), text(size())];
    const diff = lineDiff(before, after);
    expect([diff.replaceAll(/^\+.*\n|^./gm, ''), diff.replaceAll(/^-.*\n|^./gm, '')]).toEqual([before, after]);
  }
});
