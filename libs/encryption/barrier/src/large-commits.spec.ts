import { jest } from '@jest/globals';
import { Secret, systemRandom } from '@coffer/kernel';
import { OptimisticTransactor } from '@coffer/storage';
import type { WriteOp } from '@coffer/storage';
import { termOf } from './envelope.ts';
import { ACTIVE, WatchedBackend, bytes, makeNode, read } from './world.fixture.ts';

const KEYS = Array.from({ length: 500 }, (_, at) => `logical/${String(at)}`);
const puts = () => KEYS.map((key): WriteOp => ({ kind: 'put', key, value: bytes(key) }));

async function unsealed() {
  const backend = new WatchedBackend();
  const { barrier } = makeNode(backend);
  const rootKey = new Secret(systemRandom.bytes(32));
  await barrier.initialize(rootKey);
  await barrier.unseal(rootKey);
  // Each slice uses up its share of the event loop.
  let nowMs = performance.now();
  jest.spyOn(performance, 'now').mockImplementation(() => (nowMs += 10));
  return { backend, barrier, transactor: new OptimisticTransactor(barrier, { state: () => ACTIVE }) };
}

afterEach(async () => {
  jest.restoreAllMocks();
  await new Promise((resolve) => setImmediate(resolve));
});

describe('a large commit', () => {
  it('lets another commit pass while it is encrypted, and is validated afterwards', async () => {
    const { barrier, transactor } = await unsealed();
    const large = transactor.run(async (tx) => {
      const value = (await tx.get('logical/source')) ?? bytes('old');
      for (const key of KEYS) tx.put(key, value);
    });
    await new Promise((resolve) => setImmediate(resolve));
    await transactor.run((tx) => tx.put('logical/source', bytes('new')));
    await large;
    for (const key of KEYS) expect(await read(barrier, key)).toBe('new');
  });

  it('is stored under the new key if the key is rotated meanwhile', async () => {
    const { backend, barrier } = await unsealed();
    const ops = puts();
    await barrier.prepare(ops);
    await barrier.rotate();
    await barrier.write({ ops, epoch: 1 });
    expect(new Set(KEYS.map((key) => termOf(backend.get(key) ?? bytes(''))))).toEqual(new Set([2]));
  });

  it('fails if the barrier is sealed meanwhile', async () => {
    const { barrier } = await unsealed();
    const preparing = barrier.prepare(puts());
    barrier.seal();
    await expect(preparing).rejects.toMatchObject({ code: 'sealed' });
  });
});
