import { systemClock } from '@coffer/kernel';
import { LoopTurns } from './loop-turns.ts';

/** A clock that stands still until it is told to go on. */
class StillClock {
  #nowMs = 0;
  #timers: { readonly atMs: number; readonly run: () => void }[] = [];
  readonly clock = {
    ...systemClock,
    monotonicMs: () => this.#nowMs,
    after: (delayMs: number, run: () => void) => {
      this.#timers.push({ atMs: this.#nowMs + delayMs, run });
      return () => undefined;
    },
  };

  advance(byMs: number): void {
    this.#nowMs += byMs;
    const due = this.#timers.filter(({ atMs }) => atMs <= this.#nowMs);
    this.#timers = this.#timers.filter((timer) => !due.includes(timer));
    for (const { run } of due) run();
  }
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('turns of the event loop', () => {
  it('have so many requests begun, and addresses take turns with the others', async () => {
    const turns = new LoopTurns(2, 1);
    expect([turns.begin(true), turns.begin(true), turns.begin(true)]).toEqual([true, true, false]);
    const begun: string[] = [];
    for (const name of ['a1', 'a2', 'a3', 'b1'])
      turns.wait(true, name.charAt(0), () => {
        begun.push(name);
      });
    await nextTurn();
    expect(begun).toEqual(['a1', 'b1']);
    expect(turns.begin(true)).toBe(false);
    await nextTurn();
    expect(begun).toEqual(['a1', 'b1', 'a2', 'a3']);
    await nextTurn();
    expect(turns.begin(true)).toBe(true);
  });

  it('know of trusted clients whose requests are begun elsewhere', () => {
    const turns = new LoopTurns(2, 1, new StillClock().clock);
    expect(turns.othersAsk).toBe(false);
    turns.trustedAsked();
    expect(turns.othersAsk).toBe(true);
  });

  it('leave strangers a part of their own', async () => {
    const turns = new LoopTurns(2, 1, new StillClock().clock);
    expect([turns.begin(false), turns.begin(false), turns.begin(true)]).toEqual([true, false, true]);
    const begun: string[] = [];
    for (const name of ['first', 'second'])
      turns.wait(false, 'a', () => {
        begun.push(name);
      });
    expect(turns.begin(true)).toBe(true);
    await nextTurn();
    expect(begun).toEqual(['first']);
    await nextTurn();
    expect(begun).toEqual(['first', 'second']);
  });

  it.each([
    [true, [1, 1, 2]],
    [false, [2, 2, 2]],
  ])('let strangers rest while others ask (%s)', async (othersAsk, expected) => {
    const time = new StillClock();
    const turns = new LoopTurns(2, 1, time.clock);
    if (othersAsk) turns.begin(true);
    expect(turns.begin(false)).toBe(true);
    let begun = 1;
    turns.wait(false, 'a', () => begun++);
    // The turn of the first takes 2 ms: then strangers have none for 6.
    time.advance(2);
    const seen: number[] = [];
    for (const ms of [0, 5, 1]) {
      time.advance(ms);
      await nextTurn();
      seen.push(begun);
    }
    expect(seen).toEqual(expected);
  });

  it('are short while connections arrive, but strangers have theirs now and then', async () => {
    const time = new StillClock();
    const turns = new LoopTurns(2, 1, time.clock);
    expect(turns.begin(false)).toBe(true);
    let begun = 0;
    turns.wait(false, 'a', () => begun++);
    turns.waitForHandshake('b', () => begun++);
    const seen: number[] = [];
    for (const ms of [0, 4, 5, 1]) {
      turns.arrived();
      expect(turns.begin(false)).toBe(false);
      time.advance(ms);
      await nextTurn();
      seen.push(begun);
    }
    expect(seen).toEqual([0, 0, 0, 2]);
    turns.wait(false, 'a', () => begun++);
    turns.arrived();
    await nextTurn();
    expect(begun).toBe(2);
    // This turn was empty.
    await nextTurn();
    expect(begun).toBe(3);
  });

  it('hold fewer requests while some are dear', async () => {
    const time = new StillClock();
    const turns = new LoopTurns(8, 1, time.clock);
    const begunInATurn = async (): Promise<number> => {
      await nextTurn();
      await nextTurn();
      let begun = 0;
      while (turns.begin(true)) begun++;
      return begun;
    };
    expect(await begunInATurn()).toBe(8);
    turns.time(true, () => time.advance(2));
    expect(await begunInATurn()).toBe(2);
    turns.time(true, () => time.advance(30));
    expect(await begunInATurn()).toBe(1);
    for (let cheap = 0; cheap < 40; cheap++) turns.time(true, () => undefined);
    expect(await begunInATurn()).toBe(8);
  });
});
