import { setImmediate as nextTurn } from 'node:timers/promises';
import { ManualClock } from '@coffer/testing';
import { OcspBudget } from './ocsp-budget.ts';

function setUp() {
  const clock = new ManualClock();
  const budget = new OcspBudget(clock);
  const signed: string[] = [];
  const respond = (key: string, remoteAddress = '127.0.0.1') => {
    const caller = { connection: { remoteAddress }, signal: new AbortController().signal };
    return budget.respond(caller, key, 0, async () => Uint8Array.of(signed.push(key))).catch(() => 'rejected');
  };
  return { clock, signed, respond };
}

describe('the OCSP budget of managed keys', () => {
  it('signs ten responses a second in a flood, and serves another client among them', async () => {
    const { clock, signed, respond } = setUp();
    const flood = Array.from({ length: 200 }, (_, index) => respond(String(index)));
    const other = respond('other', '127.9.9.9');
    for (let step = 0; step < 9; step++) await nextTurn().then(() => clock.advance(100));
    await nextTurn();
    expect(signed).toHaveLength(10);
    expect(await other).toBeInstanceOf(Uint8Array);
    expect(await flood.at(-1)).toBe('rejected');
  });

  it('reuses a response for a minute', async () => {
    const { clock, respond } = setUp();
    const first = await respond('a');
    await clock.advance(59_000);
    expect(await respond('a')).toBe(first);
    await clock.advance(1000);
    expect(await respond('a')).toEqual(Uint8Array.of(2));
  });
});
