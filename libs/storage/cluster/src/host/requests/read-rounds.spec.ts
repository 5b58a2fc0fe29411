import type { StorageError } from '@coffer/storage';
import { ReadRounds } from './read-rounds.ts';
import { timing } from '../timing.ts';

function setUp(multiplier = 1) {
  const world = { asked: [] as number[], nowMs: 0, applied: 5, reign: 1 };
  const { tickMs, readMs } = timing(multiplier);
  const rounds = new ReadRounds(readMs, {
    ask: (request) => world.asked.push(request),
    nowMs: () => world.nowMs,
    appliedIndex: () => world.applied,
    reign: () => world.reign,
  });
  const pass = (ms: number): void => {
    for (let left = ms; left > 0; left -= tickMs) {
      world.nowMs += tickMs;
      rounds.tick();
    }
  };
  rounds.tick();
  const outcomes: string[] = [];
  const read = (name: string, signal?: AbortSignal): void => {
    rounds.wait(signal).then(
      () => outcomes.push(name),
      (error: StorageError) => outcomes.push(`${name}: ${error.code}`),
    );
  };
  const settled = async (): Promise<string[]> => {
    await new Promise((resolve) => setImmediate(resolve));
    return outcomes;
  };
  return { world, rounds, read, pass, settled };
}

describe('rounds of reads', () => {
  it('are shared by those that arrive while one is under way', async () => {
    const { world, rounds, read, settled } = setUp();
    read('a');
    read('b');
    read('c');
    expect(world.asked).toEqual([1]);
    rounds.answer({ request: 1, index: 5 });
    // b and c came after the leader was asked: that answer does not hold for them.
    expect(await settled()).toEqual(['a']);
    expect(world.asked).toEqual([1, 2]);
    rounds.answer({ request: 2, index: 5 });
    expect(await settled()).toEqual(['a', 'b', 'c']);
    expect(world.asked).toEqual([1, 2]);
  });

  it('wait until what was confirmed is applied', async () => {
    const { rounds, read, settled } = setUp();
    read('a');
    rounds.answer({ request: 1, index: 8 });
    rounds.applied(7);
    expect(await settled()).toEqual([]);
    rounds.applied(8);
    expect(await settled()).toEqual(['a']);
  });

  it('are asked again when they failed or the answer got lost', async () => {
    const { world, rounds, read, settled } = setUp();
    read('a');
    rounds.answer({ request: 1, failed: true });
    expect(world.asked).toEqual([1]);
    rounds.tick();
    expect(world.asked).toEqual([1, 2]);
    world.nowMs = 300;
    rounds.tick();
    expect(world.asked).toEqual([1, 2, 3]);
    expect(await settled()).toEqual([]);
    rounds.answer({ request: 3, index: 1 });
    expect(await settled()).toEqual(['a']);
  });

  it('take a late answer for the reads that came before its question, and for no others', async () => {
    const { world, rounds, read, pass, settled } = setUp();
    read('first');
    read('second');
    pass(260);
    read('third');
    pass(260);
    expect(world.asked).toEqual([1, 2, 3]);
    rounds.answer({ request: 1, index: 5 });
    expect(await settled()).toEqual(['first']);
    rounds.answer({ request: 2, index: 5 });
    expect(await settled()).toEqual(['first', 'second']);
    expect(world.asked).toEqual([1, 2, 3]);
    rounds.answer({ request: 3, index: 5 });
    expect(await settled()).toEqual(['first', 'second', 'third']);
  });

  it('do not count the time in which this process stood still', async () => {
    const { world, rounds, read, settled } = setUp();
    read('a');
    world.nowMs += 6000;
    rounds.tick();
    rounds.answer({ request: 1, index: 5 });
    expect(await settled()).toEqual(['a']);
  });

  it.each([1, 5, 10])('outlast a leader that left without a word, at a multiplier of %d', async (multiplier) => {
    const { world, read, pass, settled } = setUp(multiplier);
    read('a');
    pass(2 * timing(multiplier).electionMs);
    expect(await settled()).toEqual([]);
    world.reign = 0;
    pass(10_000);
    expect(await settled()).toEqual(['a: no-leader']);
  });

  it('may be tried again where their time ran out just after an election', async () => {
    const { world, read, pass, settled } = setUp(5);
    read('a');
    pass(2000);
    world.reign = 0;
    pass(2900);
    world.reign = 2;
    pass(100);
    expect(await settled()).toEqual(['a: no-leader']);
  });

  it('begin as soon as there is a leader', async () => {
    const { world, rounds, read, settled } = setUp();
    world.reign = 0;
    read('a');
    expect(world.asked).toEqual([]);
    world.reign = 2;
    rounds.tick();
    rounds.answer({ request: 1, index: 1 });
    expect(await settled()).toEqual(['a']);
  });

  it('end for want of a leader, of an answer, or by the caller', async () => {
    const { world, read, pass, settled } = setUp();
    const controller = new AbortController();
    read('aborted', controller.signal);
    read('late');
    controller.abort();
    read('dead', controller.signal);
    pass(5000);
    world.reign = 0;
    read('alone');
    pass(5000);
    expect(await settled()).toEqual(['aborted: deadline', 'dead: deadline', 'late: deadline', 'alone: no-leader']);
  });
});
