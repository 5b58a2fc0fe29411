import { Secret, systemClock, systemRandom } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { freePort, until } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import { AddressBook } from './address-book.ts';
import { bundleOf, certificatesOf, createClusterTls, fingerprintOf } from './cluster-ca.ts';
import { addressAt, heartbeat, TestCluster } from './test-transport.fixture.ts';
import type { TestNode } from './test-transport.fixture.ts';
import type { ClusterTls } from '../cluster.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.close();
});

const rounds = (node: TestNode): number[] =>
  node.got.flatMap((message) => (message.kind === 'heartbeat' ? [message.round] : []));

/** Sends until it arrives: what is sent without a connection is lost. */
async function reaches(from: TestNode, to: TestNode, numbers: readonly [number, number], round: number): Promise<void> {
  await until(() => {
    from.transport.send([heartbeat(numbers[0], numbers[1], round)]);
    return rounds(to).includes(round);
  });
}

/** A list in which everybody is where nobody listens. */
async function stale(...nodes: readonly TestNode[]): Promise<Map<number, NodeAddress>> {
  const list = new Map<number, NodeAddress>();
  for (const [at, { address }] of nodes.entries()) list.set(at + 1, addressAt(address.nodeId, await freePort()));
  return list;
}

describe('nodes that moved', () => {
  it('find each other by one hint to one of them, for messages and for requests', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    const list = await stale(a, b);
    for (const { transport } of [a, b]) transport.setPeers(list);
    b.transport.forward.serve('ask', (payload) => Promise.resolve(payload));
    a.transport.hint('b', b.address.clusterAddress);
    await reaches(a, b, [1, 2], 1);
    // It learnt from the other's hello where that is.
    await reaches(b, a, [2, 1], 2);
    const signal = new AbortController().signal;
    const answer = await a.transport.forward.call(list.get(2) as NodeAddress, 'ask', Buffer.from('x'), signal);
    expect(Buffer.from(answer).toString()).toBe('x');
  });

  it('are not taken for others, whoever is at a hinted address', async () => {
    const [a, b, c] = [await cluster.node('a'), await cluster.node('b'), await cluster.node('c')];
    const list = await stale(a, b, c);
    a.transport.setPeers(list);
    c.transport.setPeers(list);
    a.transport.hint('b', c.address.clusterAddress);
    await until(() => a.lines.some(({ fields }) => String(fields?.['reason']).includes('belongs to another node')));
    a.transport.hint('b', 'https://127.0.0.1:1');
    a.transport.hint('b', 'not an address');
    a.transport.hint('b', b.address.clusterAddress);
    b.transport.setPeers(list);
    await reaches(a, b, [1, 2], 7);
    expect(rounds(c)).toEqual([]);
  });

  it('are reached where the list says, too', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    cluster.introduce(a, b);
    a.transport.hint('b', 'https://127.0.0.1:1');
    await reaches(a, b, [1, 2], 1);
  });
});

describe('the address book', () => {
  const node = addressAt('n', 1);

  it('puts what was proved first, then the list, then hints', () => {
    const book = new AddressBook();
    expect(book.hint('n', 'https://h')).toBe(true);
    expect(book.hint('n', 'https://h')).toBe(false);
    expect(book.routes(node)).toEqual([node.clusterAddress, 'https://h']);
    expect(book.best(node)).toEqual(node);
    expect(book.learn('n', 'https://l')).toBe(true);
    expect(book.learn('n', 'https://l')).toBe(false);
    expect(book.hint('n', 'https://l')).toBe(false);
    expect(book.routes(node)).toEqual(['https://l', node.clusterAddress, 'https://h']);
    expect(book.best(node)).toEqual({ ...node, clusterAddress: 'https://l' });
  });

  it('keeps a few hints of members only', () => {
    const book = new AddressBook();
    for (let at = 0; at < 100; at++) book.hint('n', `https://${at}`);
    expect(book.routes(node)).toHaveLength(5);
    book.learn('n', 'https://l');
    book.keepOnly((nodeId) => nodeId !== 'n');
    expect(book.routes(node)).toEqual([node.clusterAddress]);
  });
});

describe('a node that was removed', () => {
  it('is told so by one that never knew it, by its number', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    let told = 0;
    a.transport.onExcluded((_, why) => (told += why === 'removed' ? 1 : 0));
    b.transport.setPeers(new Map([[2, b.address]]), 3);
    a.transport.setPeers(new Map([[1, a.address], [2, b.address]]), 3); // prettier-ignore
    await until(() => told > 0);
    expect(rounds(b)).toEqual([]);
  });

  it('is heard under a later number, though its name was removed before', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    let told = 0;
    a.transport.onExcluded(() => told++);
    b.transport.setPeers(new Map([[1, a.address], [2, b.address]]), 3); // prettier-ignore
    // The removal has arrived at b, the new membership has not.
    b.transport.setPeers(new Map([[2, b.address]]), 3);
    a.transport.setPeers(new Map([[2, b.address], [3, a.address]]), 4); // prettier-ignore
    await reaches(a, b, [3, 2], 5);
    expect(told).toBe(0);
  });
});

describe('two lineages of one cluster', () => {
  it('have nothing to say to each other, whichever of them calls', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    const told: string[] = [];
    for (const { transport } of [a, b]) transport.onExcluded((_, why) => told.push(why));
    const list = new Map([[1, a.address], [2, b.address]]); // prettier-ignore
    a.transport.setPeers(list, 3, '');
    b.transport.setPeers(list, 3, 'recovered');
    await until(() => told.length > 3);
    a.transport.send([heartbeat(1, 2, 1)]);
    await expect(
      a.transport.forward.call(b.address, 'any', new Uint8Array(1), new AbortController().signal),
    ).rejects.toThrow();
    expect([new Set(told), rounds(b)]).toEqual([new Set(['lineage']), []]);
  });

  it('let in who has no list of members yet', async () => {
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    const list = new Map([[1, a.address], [2, b.address]]); // prettier-ignore
    a.transport.setPeers(list, 3);
    b.transport.setPeers(list, 3, 'recovered');
    await reaches(a, b, [1, 2], 1);
    await reaches(b, a, [2, 1], 2);
  });
});

describe('a succession of authorities', () => {
  const both = (first: ClusterTls, second: ClusterTls): ClusterTls => ({
    caCertificate: bundleOf(first.caCertificate, second.caCertificate),
    caKey: first.caKey,
  });

  it('interrupts nothing, and new connections work at each step, whoever is a step ahead', async () => {
    const old = cluster.tls;
    const next = await createClusterTls(systemRandom);
    const [a, b] = [await cluster.node('a'), await cluster.node('b')];
    cluster.introduce(a, b);
    let round = 1;
    await reaches(a, b, [1, 2], round);
    await reaches(b, a, [2, 1], round);
    const steps = [both(old, next), both(next, old), { ...next }];
    for (const step of steps) {
      for (const node of [a, b]) {
        await node.transport.renew(step);
        a.transport.send([heartbeat(1, 2, ++round)]);
        await until(() => rounds(b).includes(round));
        // A new node with either's set-up is let in, and lets them in: they are in adjacent steps at most.
        const c = await cluster.node(`c${round}`, { tls: step });
        const list = new Map([a, b, c].map(({ address }, at) => [at + 1, address]));
        for (const { transport } of [a, b, c]) transport.setPeers(list);
        await reaches(c, a, [3, 1], 100 + round);
        await reaches(b, c, [2, 3], 100 + round);
        await c.transport.close();
        for (const { transport } of [a, b]) transport.setPeers(new Map([...list].slice(0, 2)));
      }
    }
    expect(a.lines.filter(({ message }) => message.startsWith('lost'))).toEqual([]);
    const stranger = await cluster.node('s', { tls: old });
    stranger.transport.setPeers(new Map([[1, a.address], [9, stranger.address]])); // prettier-ignore
    await until(() => stranger.unreachable.length > 2);
    expect(a.lines.some(({ message }) => message.includes('does not trust this cluster’s CA'))).toBe(true);
  });

  it.each([
    ['ahead', 86_400_000],
    ['behind', -365 * 86_400_000],
  ])('goes on where the clock was %s when they were made', async (_, offMs) => {
    const made = async (name: string): Promise<ClusterTls> => {
      const notBeforeMs = systemClock.nowMs() + offMs;
      const times = { notBeforeMs, notAfterMs: notBeforeMs + 86_400_000 };
      const { certPem, keyPem } = await certify(`CN=coffer cluster ${name}`, { authority: 0, ...times });
      return { caCertificate: certPem, caKey: new Secret(keyPem) };
    };
    const [old, next] = [await made('old'), await made('next')];
    // One still signs with the predecessor, whose key the other has no more.
    const a = await cluster.node('a', { tls: both(old, next) });
    const b = await cluster.node('b', { tls: both(next, old) });
    cluster.introduce(a, b);
    await reaches(a, b, [1, 2], 1);
    await reaches(b, a, [2, 1], 1);
    expect([...a.unreachable, ...b.unreachable].filter(({ how }) => how === 'clock')).toEqual([]);
  });

  it('tells certificates of a bundle apart', async () => {
    const next = await createClusterTls(systemRandom);
    const [first, second] = certificatesOf(bundleOf(cluster.tls.caCertificate, next.caCertificate)) as [string, string];
    expect(fingerprintOf(first)).toBe(fingerprintOf(cluster.tls.caCertificate));
    expect(fingerprintOf(second)).toBe(fingerprintOf(next.caCertificate));
    expect(fingerprintOf(first)).toMatch(/^[0-9a-f]{64}$/);
    expect(certificatesOf('')).toEqual([]);
  });
});
