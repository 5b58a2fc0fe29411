import { ManualClock } from '@coffer/testing';
import { Guesses } from './guesses.ts';

function world() {
  const clock = new ManualClock();
  const guesses = new Guesses(clock);
  const count = (requestId: string, key = 'ann'): number => guesses.count('', key, requestId, 2, 30);
  return { clock, guesses, count };
}

describe('guesses', () => {
  it("of one tenant are not forgotten for another tenant's", () => {
    const { guesses } = world();
    for (const id of ['1', '2']) guesses.count('blue/', 'ann', id, 2, 30);
    for (let at = 0; at < 100_000; at++) guesses.count('red/', String(at), 'r', 2, 30);
    expect(guesses.count('blue/', 'ann', '3', 2, 30)).toBe(30);
  });

  it('count once for a request, however often its transaction runs', () => {
    const { count } = world();
    for (const id of ['1', '1', '1', '2', '1', '2']) expect(count(id)).toBe(0);
    expect(count('3')).toBe(30);
    expect(count('3', 'bob')).toBe(0);
  });

  it('are forgotten an hour after the last one, and by a right code', async () => {
    const { clock, guesses, count } = world();
    for (const id of ['1', '2']) count(id);
    await clock.advance(30_000);
    for (const id of ['3', '4']) count(id);
    expect(count('5')).toBe(60);
    await clock.advance(60 * 60_000);
    for (const id of ['6', '7']) count(id);
    expect(count('8')).toBe(30);
    guesses.forget('', 'ann');
    expect(count('8')).toBe(0);
  });
});
