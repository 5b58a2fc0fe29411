import { until } from '@coffer/testing';
import { recordingLog } from '../../transport/test-transport.fixture.ts';
import { TestCluster } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.destroy();
});

/** Two nodes. @returns the level and the reason of the last line that tells of the end of a lead */
async function watched(): Promise<() => unknown> {
  const { log, lines } = recordingLog();
  cluster.log = log;
  await cluster.of('a', 'b');
  return () => {
    const line = lines.findLast(({ message }) => message === 'this node is no longer active');
    return [line?.level, line?.fields?.['why']];
  };
}

describe('the log says why a node is no longer active', () => {
  it('and warns where nobody wanted that', async () => {
    const last = await watched();
    const leader = cluster.leader();
    cluster.network.isolate(leader.self.nodeId);
    await until(() => leader.state().role !== 'active');
    expect(last()).toEqual(['warn', 'a quorum of voters did not respond in time']);
  });

  it('and does not where it handed the lead over', async () => {
    const last = await watched();
    await cluster.leader().stepDown();
    expect(last()).toEqual(['info', 'it transferred leadership']);
  });
});
