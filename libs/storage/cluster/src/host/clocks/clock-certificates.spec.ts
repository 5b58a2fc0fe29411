import { systemClock } from '@coffer/kernel';
import { until } from '@coffer/testing';
import { recordingLog, TestCluster } from '../../transport/test-transport.fixture.ts';
import { ClockWatch } from './clock-watch.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(() => cluster.close());

it('a clock by which the certificate of the active node has expired is wrong, though no other node was dialled', async () => {
  // TLS judges by the clock of the machine, so it is the active node that is days behind here.
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() - 3 * 86_400_000 };
  const [jumped, active] = [await cluster.node('a'), await cluster.node('b', { clock })];
  active.transport.setPeers(new Map([[1, jumped.address]]));
  const { log, lines } = recordingLog();
  const host = {
    leads: () => false,
    leaderAddress: () => active.address,
    isMember: () => true,
    alone: () => false,
    handOver: () => Promise.resolve(),
  };
  const watch = new ClockWatch(host, jumped.transport.forward, systemClock, log);
  const stop = systemClock.every(10, () => watch.tend());
  cluster.onClose(stop);
  await until(() => watch.wrong);
  expect(watch.knowsTime).toBe(false);
  expect(lines.filter(({ level }) => level === 'error').map(({ message }) => message)).toEqual([
    expect.stringContaining('the certificate of the active node appears expired'),
  ]);
});
