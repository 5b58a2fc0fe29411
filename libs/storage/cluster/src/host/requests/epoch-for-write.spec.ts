import { systemClock } from '@coffer/kernel';
import { until } from '@coffer/testing';
import type { RaftNode } from '../../cluster.ts';
import { epochOf, put, read, TestCluster } from '../test-cluster.fixture.ts';

let cluster: TestCluster;
/** Where it is set, the monotonic clock stands there; timers run as ever. */
let stoppedAtMs: number | undefined;

beforeEach(async () => {
  stoppedAtMs = undefined;
  cluster = await TestCluster.create();
  cluster.clock = { ...systemClock, monotonicMs: () => stoppedAtMs ?? systemClock.monotonicMs() };
});

afterEach(async () => {
  stoppedAtMs = undefined;
  await cluster.destroy();
});

async function writeWhileTimeStands(node: RaftNode): Promise<void> {
  stoppedAtMs = systemClock.monotonicMs();
  await Promise.all(Array.from({ length: 4 }, () => put(node, 'k', 'v')));
}

it('the active node names its epoch for a moment after a group was committed; standbys never do', async () => {
  const nodes = await cluster.of('a', 'b', 'c');
  const leader = cluster.leader();
  await writeWhileTimeStands(leader);
  await until(() => nodes.every((node) => node.appliedIndex() === leader.appliedIndex()));
  expect(nodes.map((node) => node.epochForWrite?.())).toEqual([epochOf(leader), undefined, undefined]);
  stoppedAtMs = (stoppedAtMs ?? 0) + 26;
  expect(leader.epochForWrite?.()).toBeUndefined();
});

it('a cluster that is not busy names none: its writes can be refused for sure when the majority is lost', async () => {
  await cluster.of('a', 'b', 'c');
  stoppedAtMs = systemClock.monotonicMs() + 26;
  await put(cluster.leader(), 'k', 'v');
  expect(cluster.leader().epochForWrite?.()).toBeUndefined();
});

it('a node that is alone names none: its barrier costs nothing', async () => {
  const node = await cluster.bootstrap('a');
  await writeWhileTimeStands(node);
  expect(node.epochForWrite?.()).toBeUndefined();
});

it('a write under the epoch of a leader that was cut off and followed is never applied', async () => {
  const [former, ...others] = (await cluster.of('a', 'b', 'c')) as [RaftNode, RaftNode, RaftNode];
  await writeWhileTimeStands(former);
  cluster.network.isolate('a');
  const epoch = former.epochForWrite?.() ?? 0;
  stoppedAtMs = undefined;
  expect(epoch).toBe(epochOf(former));
  const late = former.write({ epoch, ops: [{ kind: 'put', key: 'late', value: Buffer.from('v') }] });
  const refused = expect(late).rejects.toMatchObject({ code: 'epoch-lost' });
  await cluster.pauseAfterStepDown(former);
  const next = await cluster.elected(...others);
  await put(next, 'k', 'newer');
  cluster.heal();
  await refused;
  expect(await read(next, 'late')).toBeUndefined();
});
