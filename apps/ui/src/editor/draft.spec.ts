import { conflictsOf, editsBetween, merged, rebase } from './draft.ts';

const base = { a: '1', b: '1', c: '1', d: '1' };
const draft = { base, edits: editsBetween(base, { a: 'mine', b: '1', c: 'mine' }), incoming: [] };

it('keeps the edits of both sides, and names those that meet', () => {
  const rebased = rebase(draft, { ...base, b: 'theirs', c: 'theirs' });
  expect(merged(rebased)).toEqual({ a: 'mine', b: 'theirs', c: 'mine' });
  expect(conflictsOf(rebased)).toEqual(['c']);
});

it('remembers earlier conflicts, and finds none where both made the same change', () => {
  const rebased = rebase(rebase(draft, { ...base, d: 'theirs' }), { ...base, a: 'mine', d: 'theirs' });
  expect(conflictsOf(rebased)).toEqual(['d']);
});
