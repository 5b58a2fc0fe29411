import { ManualClock } from '@coffer/testing';
import type { NodeAddress } from '@coffer/storage';
import { recordingLog } from '../../transport/test-transport.fixture.ts';
import { HaRole } from './ha-role.ts';

it('a leader that cannot be met is told of after seconds, also where each attempt takes long', async () => {
  const clock = new ManualClock();
  const { log, lines } = recordingLog();
  const meet = (): Promise<never> =>
    new Promise((_, reject) => clock.after(2000, () => reject(new Error('no answer in time'))));
  const role = new HaRole(meet, clock, log);
  role.becomeStandby({ nodeId: 'b', apiAddress: 'https://b:8200', clusterAddress: 'https://b:8201' });
  await clock.advance(1900);
  expect(lines).toEqual([]);
  await clock.advance(30_000);
  expect(lines.map(({ level, fields }) => [level, fields?.['nodeId']])).toEqual([['warn', 'b']]);
  expect(role.isServed).toBe(false);
});

it('a leader that was met and is out of reach now serves nobody, until it is met again', async () => {
  const clock = new ManualClock();
  const { log, lines } = recordingLog();
  const leader = { nodeId: 'b', apiAddress: 'https://b:8200', clusterAddress: 'https://b:8201' };
  let isThere = true;
  const asked: string[] = [];
  const meet = ({ clusterAddress }: NodeAddress): Promise<NodeAddress> => {
    asked.push(clusterAddress);
    return isThere ? Promise.resolve(leader) : Promise.reject(new Error('connection refused'));
  };
  const role = new HaRole(meet, clock, log);
  role.becomeStandby({ ...leader, clusterAddress: 'https://claimed:8201' });
  await clock.advance(10_000);
  // Another address would end the connection on which requests go to it.
  expect([asked[0], new Set(asked.slice(1))]).toEqual(['https://claimed:8201', new Set([leader.clusterAddress])]);
  expect([role.isServed, role.state, lines]).toEqual([true, { role: 'standby', leader }, []]);
  isThere = false;
  await clock.advance(10_000);
  expect([role.isServed, role.state]).toEqual([false, { role: 'standby', leader }]);
  expect(lines.map(({ message }) => message)).toEqual([expect.stringContaining('is unreachable')]);
  isThere = true;
  await clock.advance(2000);
  expect(role.isServed).toBe(true);
  role.becomeStandby(undefined);
  expect(role.isServed).toBe(false);
});
