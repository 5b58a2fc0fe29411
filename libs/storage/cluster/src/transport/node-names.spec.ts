import type { LookupAddress } from 'node:dns';
import { systemClock, systemRandom } from '@coffer/kernel';
import { ManualClock, settled } from '@coffer/testing';
import { dial } from './dial.ts';
import type { DialError, DialMeans } from './dial.ts';
import { NodeNames } from './node-names.ts';
import type { ResolveHost } from './node-names.ts';
import { SourceAddresses } from './source-addresses.ts';
import { CLUSTER_ID, recordingLog, TestCluster } from './test-transport.fixture.ts';
import { TlsIdentity } from './tls-identity.ts';
import { DEFAULT_LIMITS } from './transport-options.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(() => cluster.close());

const answers: ResolveHost = () => Promise.resolve([{ address: '127.0.0.1', family: 4 }]);
const isSilent: ResolveHost = () => new Promise(() => undefined);
const fails: ResolveHost = () => Promise.reject(new Error('EAI_AGAIN'));

/** A node `a` that dials `b` by a name; its name server does as `server.does`. */
async function dialler(server: { does: ResolveHost }, connectTimeoutMs = 60_000) {
  const [a, b] = [await cluster.node('a'), await cluster.node('b')];
  cluster.introduce(a, b);
  const { log, lines } = recordingLog();
  const identity = { nodeId: 'a', clusterId: CLUSTER_ID, tls: cluster.tls };
  const means: DialMeans = {
    identity: await TlsIdentity.create(identity, { clock: systemClock, random: systemRandom, log }),
    self: a.address,
    peer: () => 1,
    lineage: () => undefined,
    clock: systemClock,
    names: new NodeNames(systemClock, log, (host) => server.does(host)),
    sources: new SourceAddresses(),
    limits: { ...DEFAULT_LIMITS, connectTimeoutMs },
  };
  const named = { ...b.address, clusterAddress: b.address.clusterAddress.replace('127.0.0.1', 'b.example') };
  const meet = (): Promise<string> =>
    new Promise((resolve) =>
      dial(named, 'coffer-forward/1', means, {
        onReady: (connection, { nodeId }) => {
          connection.destroy();
          resolve(nodeId);
        },
        onFailed: ({ message }: DialError) => resolve(message),
      }),
    );
  return { meet, lines };
}

describe('a name that has no answer', () => {
  it('is no obstacle to a node that proved who it is before, and the log tells it once', async () => {
    const server = { does: answers };
    const { meet, lines } = await dialler(server);
    expect(await meet()).toBe('b');
    for (const does of [fails, isSilent]) {
      server.does = does;
      expect([await meet(), await meet()]).toEqual(['b', 'b']);
    }
    expect(lines.map(({ level, fields }) => [level, fields])).toEqual([
      ['warn', { host: 'b.example', address: '127.0.0.1' }],
    ]);
  });

  it('has its late answer used by the next connection', async () => {
    const clock = new ManualClock();
    const answer = Promise.withResolvers<readonly LookupAddress[]>();
    const questions = [answer.promise, new Promise<never>(() => undefined)];
    const names = new NodeNames(clock, recordingLog().log, () => questions.shift() as Promise<never>);
    names.prove('b.example', '127.0.0.2');
    const found: unknown[] = [];
    const look = async (): Promise<void> => {
      names.lookup('b.example', {}, (_, address) => found.push(address));
      await clock.advance(500);
    };
    await look();
    answer.resolve([{ address: '127.0.0.3', family: 4 }]);
    await settled();
    await look();
    expect(found).toEqual(['127.0.0.2', '127.0.0.3']);
  });

  it('is said to be why a node that was never met is out of reach', async () => {
    const { meet } = await dialler({ does: isSilent }, 50);
    expect(await meet()).toBe('timed out resolving the host name');
  });
});
