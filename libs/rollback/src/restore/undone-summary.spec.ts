import { UndoneSummary } from './undone-summary.ts';

it('counts all that a restore undoes, and bounds the header and the log', () => {
  let lines = 0;
  const summary = new UndoneSummary({ info: () => undefined, warn: () => void lines++ });
  const user = { type: 'user', name: 'a'.repeat(3000), change: 'deleted', impact: 'access', remedy: '' } as const;
  for (let at = 0; at < 6000; at++) summary.add(user, { namespace: '', mount: 'auth/people/' });
  expect([lines, summary.warning]).toEqual([5000, expect.stringContaining(': 6000 deleted user. ')]);
});

it('names what stays in other systems, apart from the withdrawals', () => {
  const logged: unknown[] = [];
  const summary = new UndoneSummary({ info: () => undefined, warn: (_, fields) => void logged.push(fields) });
  const binding = {
    type: 'binding',
    name: 'editor',
    change: 'created',
    impact: 'external',
    remedy: 'Remove it.',
  } as const;
  summary.add(binding, { namespace: 'team/', mount: 'gcp/' });
  expect(summary.warning).toMatch(/other systems.*: 1 created binding \(team\/gcp\/ editor\)/);
  expect([summary.counts, summary.hasUnknown]).toEqual([{}, false]);
  expect(logged).toEqual([expect.objectContaining({ object: 'editor', remedy: 'Remove it.' })]);
});
