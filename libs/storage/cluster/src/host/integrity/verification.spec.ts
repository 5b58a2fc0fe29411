import { verificationOf } from './verification.ts';

/** A word for each member, the leader first: its digest, or `?`; then `!` if it is damaged, `-` if it has no vote. */
function verify(members: string): ReturnType<typeof verificationOf> {
  const results = members.split(' ').map((word, at) => ({
    nodeId: String(at),
    isVoter: !word.includes('-'),
    isDamaged: word === '?' ? undefined : word.includes('!'),
    digest: word === '?' ? undefined : word[0],
    error: '',
  }));
  return verificationOf('0', results);
}

it.each([
  ['x', 'verified', 'intact', []],
  ['x x x', 'verified', 'intact intact intact', [1, 2]],
  ['x x ?', 'unknown', 'intact intact unknown', [2]],
  ['x x! ?', 'failed', 'intact damaged unknown', [2]],
  ['x! x ?', 'failed', 'damaged intact unknown', []],
  ['x x y', 'failed', 'intact intact differs', [2]],
  ['y x x', 'failed', 'differs intact intact', []],
  ['x y ?', 'failed', 'undecided undecided unknown', []],
  ['x y', 'failed', 'differs differs', []],
  ['x x x y ?', 'failed', 'intact intact intact differs unknown', [3, 4]],
  ['x y z', 'failed', 'differs differs differs', []],
  ['x x! x-', 'failed', 'intact damaged intact', [2]],
  ['x x x! ? ?', 'failed', 'intact intact damaged unknown unknown', [3, 4]],
])('judges %s as %s', (members, status, statuses, repairable) => {
  const found = verify(members);
  expect(found.status).toBe(status);
  expect(found.servers.map((server) => server.status).join(' ')).toBe(statuses);
  expect(found.servers.flatMap(({ repairRisk }, at) => (repairRisk === '' ? [at] : []))).toEqual(repairable);
});
