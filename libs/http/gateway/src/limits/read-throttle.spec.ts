import { ManualClock } from '@coffer/testing';
import { ReadThrottle } from './read-throttle.ts';

const PIECE_BYTES = 60_000;
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Has all of these wait for an readThrottle; those that were heard are in the list. */
function waiting(readThrottle: ReadThrottle, names: readonly string[]): readonly string[] {
  const heard: string[] = [];
  for (const name of names) readThrottle.wait(name.charAt(0), () => void heard.push(name));
  return heard;
}

describe('what strangers send', () => {
  it('is paid for by rest, and then addresses take turns', async () => {
    const clock = new ManualClock();
    const readThrottle = new ReadThrottle(() => true, clock);
    readThrottle.charge(PIECE_BYTES);
    expect(readThrottle.open).toBe(true);
    readThrottle.charge(PIECE_BYTES);
    expect(readThrottle.open).toBe(false);
    const heard = waiting(readThrottle, ['a1', 'a2', 'a3', 'a4', 'a5', 'b1']);
    // A newcomer does not overtake.
    expect(readThrottle.open).toBe(false);
    await clock.advance(3);
    expect(heard).toEqual([]);
    await clock.advance(1);
    expect(heard).toEqual(['a1', 'b1', 'a2', 'a3', 'a4', 'a5']);
    expect(readThrottle.open).toBe(true);
  });

  it('keeps newcomers waiting for a twentieth of a second at most, however much it was', async () => {
    const clock = new ManualClock();
    const readThrottle = new ReadThrottle(() => true, clock);
    for (let pieces = 0; pieces < 1000; pieces++) readThrottle.charge(PIECE_BYTES);
    const heard = waiting(readThrottle, ['a']);
    await clock.advance(50);
    expect(heard).toEqual(['a']);
  });

  it('is unknown until it comes: a few are heard in a turn, and pay before the next are', async () => {
    const clock = new ManualClock();
    const readThrottle = new ReadThrottle(() => true, clock);
    let heard = 0;
    for (let at = 0; at < 8; at++)
      readThrottle.wait('a', () => {
        heard += 1;
        readThrottle.charge(PIECE_BYTES);
      });
    await clock.advance(10);
    expect(heard).toBe(4);
    await clock.advance(2);
    expect(heard).toBe(8);
  });

  it('costs nothing while nobody else asks', async () => {
    const readThrottle = new ReadThrottle(() => false, new ManualClock());
    for (let pieces = 0; pieces < 1000; pieces++) readThrottle.charge(PIECE_BYTES);
    expect(readThrottle.open).toBe(true);
    const heard = waiting(readThrottle, ['a']);
    await nextTurn();
    expect(heard).toEqual(['a']);
  });
});
