import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { freePort } from '@coffer/testing';
import { createClusterTls } from './cluster-ca.ts';
import { ForwardPort } from './forward-port.ts';
import { CLUSTER_ID, addressAt } from './test-transport.fixture.ts';

const never = new AbortController().signal;

describe('calls between nodes that share a database', () => {
  const tls = createClusterTls(systemRandom);
  const ports: ForwardPort[] = [];
  afterEach(() => Promise.all(ports.splice(0).map((port) => port.close())));

  let aheadMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };

  async function open(nodeId: string) {
    const self = addressAt(nodeId, await freePort());
    const listenAddress = new URL(self.clusterAddress).host;
    const port = new ForwardPort({ self, listenAddress, clock, random: systemRandom, log: silentLog });
    ports.push(port);
    await port.open(CLUSTER_ID, await tls);
    return { self, forward: port.forward };
  }

  it('end with their deadline', async () => {
    const [a, b] = [await open('a'), await open('b')];
    const cancelled = Promise.withResolvers<void>();
    b.forward.serve('hang', async (_payload, _from, signal) => {
      aheadMs = 60_000;
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      cancelled.resolve();
      return new Uint8Array(0);
    });
    const late = a.forward.call(b.self, 'hang', new Uint8Array(0), never, clock.monotonicMs() + 60_000);
    await expect(late).rejects.toMatchObject({ code: 'interrupted' });
    await cancelled.promise;
  });
});
