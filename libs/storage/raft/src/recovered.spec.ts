/** The first election after people replaced the members: see `recovered.ts`. */
import type { PeerId } from './index.ts';
import { Solo } from './transcript/solo.ts';

const TERM = 100;

/** Of five voters, after a recovery that found the log to end at index 2, term 1. */
const recovered = (terms: readonly number[]): Solo =>
  new Solo({ voters: [1, 2, 3, 4, 5], terms, term: TERM, recoveredAt: { index: 2, term: 1 } });

/** Campaigns, and gets these answers to its vote. What it is then. */
function elect(solo: Solo, answers: Readonly<Record<PeerId, boolean>>): string {
  solo.raft.campaign();
  solo.drain();
  for (const from of [2, 3, 4, 5]) solo.hear(from, { kind: 'pre-vote-reply', term: TERM + 1, reject: false });
  for (const [from, granted] of Object.entries(answers))
    solo.hear(Number(from), { kind: 'vote-reply', term: TERM + 1, reject: !granted });
  return solo.raft.status().role;
}

it('is won by the votes of all voters, not by those of a majority', () => {
  expect(elect(recovered([1, 1]), { 2: true, 3: true, 4: true })).toBe('candidate');
  expect(elect(recovered([1, 1]), { 2: true, 3: true, 4: true, 5: true })).toBe('leader');
});

it('is lost by a single refusal: that voter has more', () => {
  expect(elect(recovered([1, 1]), { 2: true, 3: true, 4: false })).toBe('follower');
});

it('is over for who has an entry of its leader', () => {
  expect(elect(recovered([1, 1, TERM]), { 2: true, 3: true })).toBe('leader');
});
