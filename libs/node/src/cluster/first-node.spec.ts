import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { JoinTargets } from '@coffer/cluster';
import type { JoinSource } from '@coffer/cluster';
import { silentLog, systemClock } from '@coffer/kernel';
import { isFirstNode } from './first-node.ts';

const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
});

/** A node that says of itself what each does at this path. */
async function node(nodeId: string, clusterId = ''): Promise<JoinSource> {
  const answer = { node_id: nodeId, cluster_addr: 'https://127.0.0.1:1', cluster_id: clusterId };
  const server = createServer((_, response) => response.end(JSON.stringify({ data: answer, ...answer })));
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { kind: 'address', target: { leaderApiAddress: `http://127.0.0.1:${String(port)}` } };
}

const nobody = () => Promise.resolve([]);

function isFirst(self: string, sources: readonly JoinSource[]): Promise<boolean> {
  const directories = { addresses: nobody, services: nobody, pods: nobody, instances: nobody };
  return isFirstNode(self, sources, new JoinTargets(sources, directories, silentLog), systemClock);
}

describe('the node that begins a cluster by itself', () => {
  it('has the first name of all', async () => {
    const sources = [await node('n-0'), await node('n-1'), await node('n-2')];
    expect(await Promise.all(['n-0', 'n-1', 'n-2'].map((self) => isFirst(self, sources)))).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('is none where another one belongs to a cluster, or is silent', async () => {
    const silent: JoinSource = { kind: 'address', target: { leaderApiAddress: 'http://127.0.0.1:1' } };
    expect(await isFirst('n-0', [await node('n-0'), await node('n-1', 'c0ffee')])).toBe(false);
    expect(await isFirst('n-0', [await node('n-0'), silent])).toBe(false);
  });

  it('is none where a directory says who is there: it may not know all', async () => {
    const discover = { provider: 'dns', name: 'nodes.example', srv: false } as const;
    const source: JoinSource = { kind: 'discover', discover, scheme: 'http', port: 8200, target: {} };
    expect(await isFirst('n-0', [source])).toBe(false);
  });
});
