import { createServer } from 'node:net';
import { once } from 'node:events';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { freePort, until } from '@coffer/testing';
import type { ForwardChannel } from '../cluster.ts';
import { ForwardPort } from './forward-port.ts';
import { decodeHello, encodeHello, HELLO_BYTES_MAX } from './hello.ts';
import { SourceAddresses } from './source-addresses.ts';
import { CLUSTER_ID, codec, heartbeat, recordingLog, TestCluster } from './test-transport.fixture.ts';
import { TlsTransport } from './tls-transport.ts';

/** The source address of all loopback connections. */
const SOURCE = '127.0.0.1';
const OTHER = '127.0.0.2';

let cluster: TestCluster;
let started: { close(): Promise<void> }[];
/** The lookup of a name that is missing here never ends. */
let dns: Record<string, string>;

beforeEach(async () => {
  cluster = await TestCluster.create();
  started = [];
});

afterEach(async () => {
  await Promise.all(started.map((node) => node.close()));
  await cluster.close();
});

const optionsOf = (nodeId: string, host: string, port: number) => ({
  self: { nodeId, apiAddress: `http://${nodeId}`, clusterAddress: `https://${nodeId}:${port}` },
  listenAddress: `${host}:${port}`,
  clock: systemClock,
  random: systemRandom,
  log: recordingLog().log,
  resolveHost: (name: string) =>
    new Promise<{ address: string; family: number }[]>((resolve) => {
      const address = dns[name];
      if (address !== undefined) resolve([{ address, family: 4 }]);
    }),
});

async function start(nodeId: string, host = SOURCE, givenPort?: number) {
  const port = givenPort ?? (await freePort());
  const options = optionsOf(nodeId, host, port);
  const transport = new TlsTransport({ ...options, codec, limits: { connectTimeoutMs: 60_000 } });
  started.push(transport);
  const senders: number[] = [];
  transport.onMessage(({ from }) => senders.push(from));
  transport.forward.serve('name', () => Promise.resolve(Buffer.from(nodeId)));
  await transport.open({ nodeId, clusterId: CLUSTER_ID, tls: cluster.tls });
  return { transport, port, senders, address: options.self };
}
type Node = Awaited<ReturnType<typeof start>>;

function introduce(...nodes: Node[]) {
  const peers = new Map(nodes.map(({ address }, index) => [index + 1, address]));
  for (const { transport } of nodes) transport.setPeers(peers);
}

const nameOf = async (forward: ForwardChannel, to: NodeAddress) =>
  Buffer.from(await forward.call(to, 'name', Buffer.of(0), new AbortController().signal)).toString();

/** With a Raft message from peer 1 to peer 2, and with a forwarded request. */
async function expectToReach(from: Node, to: Node) {
  await until(() => {
    from.transport.send([heartbeat(1, 2, 1)]);
    return to.senders.includes(1);
  });
  expect(await nameOf(from.transport.forward, to.address)).toBe(to.address.nodeId);
}

describe('a node is reached at its source address (needs Linux: 127.0.0.2)', () => {
  it.each([
    ['has its old address', { b: OTHER }],
    ['does not respond', {}],
  ])('while DNS %s', async (_, records) => {
    dns = { a: SOURCE, ...records };
    const [a, b] = [await start('a'), await start('b')];
    introduce(a, b);
    await expectToReach(a, b);
  });

  it('while another member has its old address', async () => {
    dns = { a: SOURCE, b: OTHER, c: OTHER };
    const [a, b] = [await start('a'), await start('b')];
    const c = await start('c', OTHER, b.port);
    introduce(a, b, c);
    await expectToReach(a, b);
    expect(c.senders).toEqual([]);
  });

  it('by a node that has moved too', async () => {
    dns = { a: OTHER, b: OTHER, c: SOURCE };
    const [a, b, c] = [await start('a'), await start('b'), await start('c')];
    introduce(a, b, c);
    await expectToReach(a, b);
  });

  it('by another standby of a shared database', async () => {
    dns = { active: SOURCE, standby: SOURCE, moved: OTHER };
    const open = async (nodeId: string) => {
      const options = optionsOf(nodeId, SOURCE, await freePort());
      const port = new ForwardPort(options);
      started.push(port);
      port.forward.serve('name', () => Promise.resolve(Buffer.from(nodeId)));
      await port.open(CLUSTER_ID, cluster.tls);
      return { forward: port.forward, address: options.self };
    };
    const [active, standby, moved] = [await open('active'), await open('standby'), await open('moved')];
    for (const { forward } of [standby, moved]) await nameOf(forward, active.address);
    const results: unknown[] = [];
    const note = (result: unknown) => results.push(result);
    await until(() => {
      void nameOf(standby.forward, moved.address).then(note, note);
      return results.includes('moved');
    });
  });
});

describe('the source address of a proxy (needs Linux: 127.0.0.2)', () => {
  it('does not delay the detection of a stopped node', async () => {
    dns = { a: SOURCE, b: OTHER };
    const [a, b] = [await start('a'), await start('b', OTHER)];
    const silent = createServer((socket) => cluster.onClose(() => socket.destroy())).listen(b.port, SOURCE);
    cluster.onClose(() => silent.close());
    await once(silent, 'listening');
    introduce(a, b);
    await nameOf(b.transport.forward, a.address);
    await expectToReach(a, b);
    const failures: string[] = [];
    a.transport.onUnreachable((_, how) => failures.push(how));
    await b.transport.close();
    await until(() => failures.includes('refused'));
  });

  it('gets no requests if it leads to another member', async () => {
    dns = { a: SOURCE, b: '127.0.0.3', c: SOURCE };
    const [a, b] = [await start('a'), await start('b', OTHER)];
    introduce(a, b, await start('c', SOURCE, b.port));
    await nameOf(b.transport.forward, a.address);
    await expect(nameOf(a.transport.forward, b.address)).rejects.toThrow('connection refused');
  });
});

it.each([
  ['b.test', '::ffff:192.0.2.1', '192.0.2.1'],
  ['b.test', '2001:db8::1', '2001:db8::1'],
  ['192.0.2.9', '192.0.2.1', undefined],
])('a node that advertises %s and connects from %s has the fallback %s', (host, remoteAddress, expected) => {
  const sources = new SourceAddresses();
  sources.accepted('b', { host, port: 8201 }, { remoteAddress, closed: false });
  expect(sources.fallbackFor('b')?.host).toBe(expected);
});

describe('peers in a handshake', () => {
  const text = 'x'.repeat(512);
  const addresses = { clusterAddress: text, apiAddress: text };
  const hello = { clusterId: 'c', nodeId: 'a', ...addresses, requestsMax: 1, payloadBytesMax: 1 };
  const peer = { nodeId: 'n'.repeat(128), host: Array(8).fill('abcd').join(':'), port: 65_535 };

  it('fit its size limit', () => {
    const encoded = encodeHello({ ...hello, sources: Array.from({ length: 100 }, () => peer) });
    expect(encoded.length).toBeLessThan(HELLO_BYTES_MAX);
    expect(decodeHello(encoded)?.sources?.[0]).toEqual(peer);
  });

  it.each([{ host: 'b.test' }, { port: 65_536 }, { nodeId: '' }])('are rejected with %j', (wrong) => {
    expect(() => decodeHello(encodeHello({ ...hello, sources: [{ ...peer, ...wrong }] }))).toThrow('malformed');
  });
});
