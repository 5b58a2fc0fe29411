import type { Member } from './members.ts';
import { nextToReplace } from './roll.ts';

const member = (name: string, state: Member['state'], isReady = true, isEnding = false): Member =>
  ({ name, state, isReady, isEnding }) as Member;
const [a, b, c] = [member('a', 'active'), member('b', 'standby'), member('c', 'standby')];
const next = (outdated: readonly Member[], members: readonly Member[]): string | undefined =>
  nextToReplace({ updated: [], outdated }, members, 3, true)?.name;

it('replaces standbys first, and the active node last', () => {
  expect(next([a, b, c], [a, b, c])).toBe('c');
  expect(next([a, b], [a, b, c])).toBe('b');
  expect(next([a], [a, b, c])).toBe('a');
  expect(next([], [a, b, c])).toBeUndefined();
});

it('waits while another node is away', () => {
  expect(next([a, b], [a, b])).toBeUndefined();
  expect(next([a, b], [a, b, member('c', 'silent', false)])).toBeUndefined();
  const ending = member('c', 'silent', false, true);
  expect(next([a, b, ending], [a, b, ending])).toBeUndefined();
});

it('replaces a node that does not work before all others, but no two', () => {
  const broken = member('c', 'silent', false);
  expect(next([a, b, broken], [a, b, broken])).toBe('c');
  const other = member('b', 'silent', false);
  expect(next([a, other, broken], [a, other, broken])).toBeUndefined();
});
