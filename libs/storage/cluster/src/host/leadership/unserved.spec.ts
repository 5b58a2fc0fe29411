import { ForwardError } from '../../cluster.ts';
import { TestCluster, tls, until } from '../test-cluster.fixture.ts';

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
