import type { Barrier } from '@coffer/barrier';
import { LONE_NODE, event, started } from '@coffer/core-audit/audit-world.fixture';
import { ChainKey, HashChain, JSON_FIELD, deriveChainKeys } from '@coffer/core-audit/log-format';
import { Secret, systemRandom } from '@coffer/kernel';
import { jest } from '@jest/globals';
import { checkLines } from './check-lines.work.ts';
import { Verification } from './verification.ts';

let timesMs: number[];
const keyOf = (version: number): Uint8Array => new Uint8Array(32).fill(version);
const barrier = {
  derivationTimesMs: () => timesMs,
  derive: (_purpose: string, _length: number, version: number) => new Secret(keyOf(version)),
} as unknown as Barrier;

async function verify(lines: readonly string[]) {
  const verification = new Verification(undefined, undefined);
  const blocks = [Buffer.from(`${lines.join('\n')}\n`).toString('base64')];
  verification.add(await checkLines(deriveChainKeys(barrier), { file: 'log', line: 1, blocks }));
  return verification.result();
}

it.each([
  [1, 110_000, 1],
  [1, 110_001, 0],
  [2, 110_001, 1],
  [2, 210_001, 0],
  [3, 210_001, 1],
])('version %d at %d ms authenticates %d entries', async (version, timeMs, count) => {
  timesMs = [0, 100_000, 200_000];
  const chain = new HashChain(new ChainKey(keyOf(version)), JSON_FIELD, systemRandom, timeMs);
  const { entries, problems } = await verify([chain.append(JSON.stringify({ time: new Date(timeMs) }), timeMs)]);
  expect([entries, problems.map(({ type }) => type)]).toEqual([count, count ? [] : ['unverifiable']]);
});

it.each(['{"time": "2030-01-01T00:00:00Z"}', '{"time":"1970-01-01T00:00:00Z","time":"2030-01-01T00:00:00Z"}'])(
  'an old key does not authenticate %s',
  async (line) => {
    timesMs = [0, 100_000];
    const chain = new HashChain(new ChainKey(keyOf(1)), JSON_FIELD, systemRandom, 0);
    expect((await verify([chain.append(line, 0)])).entries).toBe(0);
  },
);

it('a node that learns late of a rotation ends its chain, and begins one under the new key', async () => {
  timesMs = [0];
  jest.spyOn(LONE_NODE, 'chainKeys').mockImplementation(() => [...deriveChainKeys(barrier)] as never);
  jest.spyOn(LONE_NODE, 'derivationVersion').mockImplementation(() => timesMs.length);
  const { audit, clock, device, enable } = await started();
  await enable('a');
  const rotatedMs = clock.nowMs();
  await audit.request(event({ atMs: rotatedMs }));
  await clock.advance(60_000);
  timesMs.push(rotatedMs);
  await audit.request(event({ atMs: clock.nowMs() }));
  await audit.stop();
  const { lines } = device('a');
  expect(await verify(lines)).toEqual({ entries: lines.length, problems: [], limits: [] });
});
