import { until } from '@coffer/testing';
import { ForwardError } from '../../cluster.ts';
import { TestCluster, tls } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.destroy();
});

it('a standby whose leader proves nothing says that its requests go nowhere, though raft hears that leader', async () => {
  await cluster.of('a', 'b');
  await cluster.close('b');
  const standby = await cluster.open('b');
  const { forward } = standby;
  const meet = forward.meet.bind(forward);
  forward.meet = () => Promise.reject(new ForwardError('unreachable', 'no name server answers'));
  await standby.connect(tls);
  await until(() => standby.health().unservedMs > 300);
  expect(standby.health()).toMatchObject({ leaderKnown: true, leaderlessMs: 0 });
  forward.meet = meet;
  await until(() => standby.health().unservedMs === 0);
  expect(standby.state()).toMatchObject({ role: 'standby', leader: { nodeId: 'a' } });
});

it('a restarted node is starting until it has caught up with a leader, but not after it loses that leader', async () => {
  await cluster.of('a', 'b');
  await cluster.close('b');
  await cluster.close('a');
  const b = await cluster.open('b');
  await b.connect(tls);
  expect(b.health().isStarting).toBe(true);
  const before = b.appliedIndex();
  await (await cluster.open('a')).connect(tls);
  await until(() => b.health().isStarting === undefined);
  expect(b.appliedIndex()).toBeGreaterThan(before);
  await cluster.close('a');
  await until(() => !b.health().leaderKnown);
  expect(b.health().isStarting).toBeUndefined();
});
