import { put, read, TestCluster } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create({ performanceMultiplier: 5 });
});

afterEach(async () => {
  await cluster.destroy();
});

it('two nodes of three read while every round takes longer than the pause before the next question', async () => {
  const nodes = await cluster.of('a', 'b', 'c');
  await put(cluster.leader(), 'k', 'v');
  await cluster.close('c');
  cluster.network.wayMs = 200;
  for (const node of nodes.slice(0, 2).reverse()) {
    await node.readBarrier();
    expect(await read(node, 'k')).toBe('v');
  }
  cluster.network.wayMs = 0;
});
