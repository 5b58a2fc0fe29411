import { effectsOf, summaryOf, unknownsOf } from './impact-text.ts';

const SAME = { warnings: [], changes: [], holders: [], tokens: 3, complete: true, unknown: [] };
const CHANGE = { path: 'db/prod', gained: [], lost: [], restrictions: true };

it('words a removed condition as a gain, and an added one as a loss', () => {
  const one = { condition: 'control_group', operations: ['read', 'list'], indirect: false, description: 'so' };
  const effect = { verb: 'may read and list', path: 'db/prod', condition: 'so' };
  expect(effectsOf([{ ...CHANGE, loosened: [one] }])).toEqual([{ ...effect, kind: 'gain' }]);
  expect(effectsOf([{ ...CHANGE, tightened: [one] }])).toEqual([{ ...effect, kind: 'loss' }]);
  expect(effectsOf([CHANGE])).toMatchObject([{ kind: 'unknown' }]);
});

it('says that nothing changes only if that is known', () => {
  expect(summaryOf(SAME)).toBe('Nothing changes for the 3 tokens with this policy.');
  expect(summaryOf({ ...SAME, changes: [CHANGE] })).not.toContain('Nothing');
  for (const trial of [
    { ...SAME, tokens: 0, complete: false },
    { ...SAME, unknown: ['Why.'] },
  ])
    expect([summaryOf(trial), unknownsOf(trial).length]).toEqual(['The preview is incomplete.', 1]);
});
