import type { AutopilotState } from '@coffer/storage';
import { watchFollowers } from './follower-contact.ts';

it('measures on the leader when each follower was heard from, and nothing elsewhere', () => {
  const took: unknown[] = [];
  let look = (): void => undefined;
  const states: AutopilotState[] = [];
  const clock = {
    every: (_: number, run: () => void) => {
      look = run;
      return () => undefined;
    },
  };
  watchFollowers(clock, { took: (...measured) => void took.push(measured) }, () => states[0]);
  look();
  expect(took).toEqual([]);
  const servers = [
    { leader: true, lastContactMs: 0 },
    { leader: false, lastContactMs: 30 },
  ];
  states.push({ servers } as unknown as AutopilotState);
  look();
  expect(took).toEqual([['raft.leader.lastContact', 30]]);
});
