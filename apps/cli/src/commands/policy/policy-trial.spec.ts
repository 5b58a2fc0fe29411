import { trialText } from './policy-trial.ts';

const SAME = { warnings: [], changes: [], holders: [], tokens: 3, complete: true, unknown: [] };
const CHANGE = { path: 'db/prod', gained: [], lost: [], restrictions: true };

it('prints a removed condition under Gains, and an added one under Loses', () => {
  const read = (description: string) => [{ condition: '', operations: ['read'], indirect: false, description }];
  const changes = [{ ...CHANGE, loosened: read('without approval'), tightened: read('only with MFA') }];
  expect(trialText({ ...SAME, changes })).toMatch(/prod +may read without approval +-\n.*prod +- +may read only with/);
  expect(trialText({ ...SAME, changes: [CHANGE] })).toMatch(/prod +unknown: conditions change +unknown/);
});

it('lists the roles without a token', () => {
  const idle = [{ name: 'approle/ci', changes: [{ path: 'db/prod', gained: [], lost: ['read'] }] }];
  expect(trialText({ ...SAME, idle })).toMatch(/approle\/ci \(next login\) +db\/prod +- +read/);
});

it('says that nothing changes only if that is known', () => {
  expect(trialText(SAME)).toBe('Nothing changes');
  for (const trial of [
    { ...SAME, complete: false },
    { ...SAME, unknown: ['Why.'] },
  ])
    expect(trialText(trial)).toMatch(/^\nThe preview is incomplete:\n {2}\w/);
});
