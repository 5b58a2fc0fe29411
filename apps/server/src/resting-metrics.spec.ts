import type { Operation } from '@coffer/sdk';
import { ManualClock, RecordingStore } from '@coffer/testing';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

/** After this long the mounts of a namespace rest that nobody has asked for. */
const RESTING_MS = 20 * 60_000;

const [store, clock] = [new RecordingStore(), new ManualClock()];
const { node, handle, rootToken, close } = await wholeNode(store, 1, clock);
afterAll(close);

async function done(operation: Operation, path: string, data: Data = {}): Promise<void> {
  const { status } = await handle(await node.namespaces.resolve('', path), rootToken, operation, data);
  expect(status).toBeLessThan(300);
}

const tokenCounts = (): readonly string[] =>
  node.introspection
    .metrics('prometheus')
    .split('\n')
    .filter((line) => line.startsWith('vault_token_count{'));

it('the metrics count the tokens of a namespace that rests, and look at none without any', async () => {
  for (const name of ['unused', 'with-token']) await done('update', `sys/namespaces/${name}`);
  await done('read', 'unused/sys/mounts');
  await done('update', 'with-token/auth/token/create', { policies: ['default'] });
  const { namespace: unused } = await node.namespaces.resolve('unused', '');
  await clock.advance(RESTING_MS);
  const touched = await store.touchedBy(async () => {
    while (tokenCounts().length === 0) await new Promise((resolve) => setImmediate(resolve));
  });
  expect(tokenCounts()).toContainEqual(expect.stringMatching(/namespace="with-token\/"} 1$/));
  expect([...touched].filter((key) => key.includes(unused.id) || key.includes('unused'))).toEqual([]);
});
