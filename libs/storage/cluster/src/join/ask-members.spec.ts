import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@coffer/kernel';
import { objectionsTo } from '../host/recovery/member-survey.ts';
import { askMembers } from './ask-members.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

/** A node of our cluster whose log ends where ours does, unless it says otherwise. */
async function node(nodeId: string, says: object = {}, status = 200): Promise<string> {
  const usual = { node_id: nodeId, cluster_addr: 'x', cluster_id: 'ours', log_last_term: 3, log_last_index: 50 };
  const server = createServer((_, response) =>
    response.writeHead(status).end(JSON.stringify({ data: { ...usual, ...says } })),
  );
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

/** What speaks against a recovery of `a`, with the others that the file names. */
async function objections(
  known: Readonly<Record<string, string>>,
  { named = [], nonVoters = [], retryJoin = [] }: Partial<Record<'named' | 'nonVoters' | 'retryJoin', string[]>> = {},
): Promise<readonly string[]> {
  const members = Object.entries(known).map(([nodeId, apiAddress]) => ({ nodeId, apiAddress, clusterAddress: '' }));
  const configured = retryJoin.map((leaderApiAddress) => ({ leaderApiAddress }));
  const planned = {
    clusterId: 'ours',
    logEnd: { term: 3, index: 50 },
    named: new Set(['a', ...named, ...nonVoters]),
    voters: new Set(['a', ...named]),
  };
  return objectionsTo(planned, await askMembers(members, configured, systemClock));
}

describe('a recovery by raft/peers.json', () => {
  it('goes on where the others are gone, behind, emptied or of another cluster', async () => {
    const known = {
      b: 'http://127.0.0.1:1',
      c: await node('c', { log_last_term: 2, log_last_index: 900 }),
      d: await node('d', { cluster_id: '' }),
      e: await node('e', { cluster_id: 'theirs', active: true, log_last_term: 9 }),
      f: await node('f'),
      behindBalancer: await node('', {}, 502),
    };
    expect(await objections(known)).toEqual([]);
  });

  it('is opposed by a leader that it leaves out, also by one that only others reach', async () => {
    const lives = ['"c" is the active node of a running cluster'];
    expect(await objections({ c: await node('c', { active: true }) })).toEqual(lives);
    const b = await node('b', { leader_node_id: 'c', leader_cluster_addr: 'x' });
    expect(await objections({ b }, { named: ['b'] })).toEqual(lives);
    // A non-voter of the file starts after the voters have elected one of them.
    expect(await objections({ b }, { named: ['b', 'c'] })).toEqual([]);
  });

  it('is opposed by a newer log, unless a node of the file has as much', async () => {
    const [b, c] = [await node('b', { log_last_index: 51 }), await node('c', { log_last_index: 51 })];
    expect(await objections({ c })).toEqual(['"c" has a newer log (term 3, index 51; here term 3, index 50)']);
    expect(await objections({ b, c }, { named: ['b'] })).toEqual([]);
    const joinedSince = await node('new', { log_last_term: 4, log_last_index: 7 });
    expect(await objections({}, { retryJoin: [joinedSince] })).toEqual([expect.stringContaining('"new" has a newer')]);
  });

  it('does not count on the log of a non-voter, which no election looks at', async () => {
    const [b, c] = [await node('b', { log_last_index: 51 }), await node('c', { log_last_index: 51 })];
    expect(await objections({ b, c }, { nonVoters: ['b'] })).toEqual([
      expect.stringMatching(/^"b" has a newer log .*, and would not be a voter$/),
      expect.stringContaining('"c" has a newer log'),
    ]);
    const follows = await node('b', { log_last_index: 51, leader_node_id: 'd', leader_cluster_addr: 'x' });
    expect(await objections({ b: follows }, { named: ['d'], nonVoters: ['b'] })).toEqual([]);
  });

  it('is opposed by a server that cannot be asked, unless retry_join reaches that node', async () => {
    const b = await node('b');
    const wrongTls = b.replace('http:', 'https:');
    expect(await objections({ b: wrongTls, c: await node('c', {}, 404) })).toEqual([
      expect.stringMatching(/address of "b", but querying it failed/),
      expect.stringMatching(/address of "c", but querying it failed .*404/),
    ]);
    expect(await objections({ b: wrongTls }, { retryJoin: [b] })).toEqual([]);
  });
});
