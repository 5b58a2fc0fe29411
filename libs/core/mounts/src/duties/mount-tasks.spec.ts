import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { active, kv, settled } from '../mounts-world.fixture.ts';

const YEAR_MS = 365 * 86_400_000;

const turned = (log: readonly string[]): readonly string[] =>
  log.filter((line) => line.startsWith('turn ')).map((line) => line.slice('turn '.length));

async function two() {
  const all = await active();
  await all.mounts.enable(kv('a'));
  await all.mounts.enable(kv('b'));
  const inMs = ({ tasks, transact }: MountContext, name: string, delayMs: number): Promise<void> =>
    transact((view) => tasks.at(view, 'turn', name, all.time.nowMs + delayMs));
  const at = (path: string, name: string, delayMs: number): Promise<void> =>
    inMs(all.engineAt(path).context, name, delayMs);
  const keys = (): readonly string[] => all.store.keys({ from: 'core/duties/', to: 'core/duties0' });
  return { ...all, at, inMs, keys };
}

describe('a task', () => {
  it('runs once at its time, by the last wish, and not at all where it was cancelled', async () => {
    const { at, advance, log, engineAt, keys, turns, time } = await two();
    const beganMs = time.nowMs;
    await at('a/', 'x', 5000);
    await at('a/', 'x', 7000);
    await at('a/', 'with/slashes/', 6000);
    await at('b/', 'gone', 5000);
    const { transact, tasks } = engineAt('b/').context;
    await transact((view) => tasks.cancel(view, 'turn', 'gone'));
    await transact((view) => tasks.cancel(view, 'turn', 'never was'));
    await advance(5999);
    expect(turned(log)).toEqual([]);
    await advance(60 * 60_000);
    expect(turned(log)).toEqual(['a/with/slashes/ 1', 'a/x 1']);
    expect(turns.map(({ atMs, dueMs }) => [dueMs - beganMs, atMs - beganMs])).toEqual([
      [6000, 6000],
      [7000, 7000],
    ]);
    expect(keys()).toEqual([]);
  });

  it('may be wanted for a time that never comes, also twice', async () => {
    const { at, advance, log, keys } = await two();
    await at('a/', 'x', 1e30);
    // Before the second wish, which would count such a number up for ever.
    expect(keys().filter((key) => key.includes('/due/'))).toEqual([expect.stringMatching(/\/\d{15}\/turn\/x$/)]);
    await at('a/', 'x', 1e30);
    await advance(60_000);
    expect(turned(log)).toEqual([]);
  });

  it('comes again every 5 s where it says so itself, also when it asks for now', async () => {
    const { at, inMs, advance, log, held, turns } = await two();
    held.turn = (name, context) => inMs(context, name, 5000);
    await at('a/', 'x', 0);
    await advance(20_000);
    expect(turned(log)).toHaveLength(5);
    expect(turns.map(({ atMs }, index) => atMs - (turns[index - 1]?.atMs ?? atMs - 5000))).toEqual(Array(5).fill(5000));
    let more = 3;
    held.turn = (name, context) => (more-- > 0 ? inMs(context, name, 0) : undefined);
    await advance(5010);
    expect(turned(log)).toHaveLength(9);
  });

  it('that is wanted again while it runs runs again after it, not beside it', async () => {
    const { at, advance, log, held } = await two();
    let release: () => void = () => undefined;
    held.turn = () => new Promise<void>((resolve) => (release = resolve));
    await at('a/', 'x', 0);
    await advance(0);
    await at('a/', 'x', 0);
    await advance(1000);
    expect(turned(log)).toHaveLength(1);
    release();
    await settled();
    expect(turned(log)).toHaveLength(2);
    release();
    await advance(60_000);
    expect(turned(log)).toHaveLength(2);
  });

  it('that fails is tried again after 10 s, 20 s, … 5 min', async () => {
    const { at, advance, log, failing, turns, keys, mounts } = await two();
    failing.add('turn x a/');
    await at('a/', 'x', 0);
    await advance(20 * 60_000);
    expect(mounts.failingTasks).toBe(1);
    const pauses = turns.slice(1).map(({ atMs }, index) => (atMs - (turns[index]?.atMs ?? 0)) / 1000);
    expect(pauses).toEqual([10, 20, 40, 80, 160, 300, 300]);
    expect(turned(log).at(-1)).toBe('a/x 8');
    expect(new Set(turns.map(({ dueMs }) => dueMs)).size).toBe(1);
    failing.clear();
    await advance(5 * 60_000);
    expect(turned(log).at(-1)).toBe('a/x 9');
    expect(mounts.failingTasks).toBe(0);
    expect(keys()).toEqual([]);
  });

  it('that cannot be stored is tried no more often than others that fail', async () => {
    const { at, advance, held, turns, engineAt } = await two();
    const { transact } = engineAt('a/').context;
    held.turn = () => transact((view) => view.put('x'.repeat(9000), new Uint8Array(1)));
    await at('a/', 'x', 0);
    await advance(65_000);
    expect(turns).toHaveLength(3);
  });

  it('that hangs delays no other mount, is given up after a minute, and tried again', async () => {
    const { at, advance, log, hanging, turns } = await two();
    const names = Array.from({ length: 100 }, (_, index) => `n${String(index)}`);
    for (const name of names) {
      hanging.add(`turn ${name} a/`);
      await at('a/', name, 0);
    }
    await at('b/', 'x', 1000);
    await advance(1000);
    expect(turned(log)).toContain('b/x 1');
    expect(turned(log).length).toBeLessThan(20);
    const [first] = turns;
    expect(first?.signal.aborted).toBe(false);
    await advance(60_000);
    expect(first?.signal.aborted).toBe(true);
    hanging.clear();
    await advance(10 * 60_000);
    for (const name of names)
      expect(turned(log)).toContain(`a/${name} ${turned(log).includes(`a/${name} 2`) ? '2' : '1'}`);
  });

  it('that hangs delays none of another kind, of which as many run as it says', async () => {
    const { at, advance, log, engineAt, time } = await two();
    const { transact, tasks } = engineAt('a/').context;
    for (let index = 0; index < 70; index++)
      await transact((view) => tasks.at(view, 'long-turn', String(index), time.nowMs));
    await at('a/', 'x', 1000);
    await advance(1000);
    expect(log.filter((line) => line.startsWith('long turn'))).toHaveLength(20);
    expect(turned(log)).toEqual(['a/x 1']);
  });

  it('that hangs delays none of another group', async () => {
    const { advance, log, engineAt, time } = await two();
    const { transact, tasks } = engineAt('a/').context;
    for (let index = 0; index < 100; index++)
      await transact((view) => tasks.at(view, 'long-turn', `${String(index)}@hanging`, time.nowMs));
    await transact((view) => tasks.at(view, 'long-turn', 'x@other', time.nowMs + 500));
    await advance(1000);
    expect(log.filter((line) => line.endsWith('@hanging'))).toHaveLength(20);
    expect(log).toContain('long turn x@other');
  });

  it('runs on the next active node at once where it was missed, and not on the former one', async () => {
    const { at, advance, log, node, mounts, turns, held } = await two();
    held.turn = () => new Promise(() => undefined);
    await at('a/', 'under way', 0);
    await at('a/', 'missed', 1000);
    await advance(0);
    mounts.deactivate();
    expect(turns[0]?.signal.aborted).toBe(true);
    await advance(60_000);
    const next = node(true);
    await next.mounts.start();
    await next.mounts.activate();
    await advance(0);
    expect([...turned(next.log)].sort()).toEqual(['a/missed 1', 'a/under way 1']);
    expect(turned(log)).toEqual(['a/under way 1']);
  });

  it('is as long away as it was meant to be, where the clock was ahead when it was planned', async () => {
    const { at, advance, node, mounts, time, keys, failing, rounds } = await two();
    failing.add('turn failed a/');
    time.nowMs += YEAR_MS;
    await at('a/', 'failed', 0);
    await at('a/', 'x', 60_000);
    await advance(0);
    mounts.deactivate();
    time.nowMs -= YEAR_MS;
    const beganMs = time.nowMs;
    const next = node(true);
    await next.mounts.start();
    await next.mounts.activate();
    for (const run of rounds) run();
    await advance(59_999);
    expect(turned(next.log)).toEqual(['a/failed 2']);
    await advance(1);
    expect(turned(next.log)).toEqual(['a/failed 2', 'a/x 1']);
    expect(next.turns.at(-1)?.dueMs).toBe(beganMs + 60_000);
    expect(keys()).toEqual([]);
  });

  it('is as long away as it was meant to be, where the clock is set right while the node leads', async () => {
    const { at, advance, log, rounds, time } = await two();
    time.nowMs += YEAR_MS;
    await at('a/', 'x', 60_000);
    time.nowMs -= YEAR_MS;
    for (const run of rounds) run();
    await advance(60_000);
    expect(turned(log)).toEqual(['a/x 1']);
  });

  it('ends with its mount, which waits for it', async () => {
    const { at, advance, log, mounts, turns, held, engineAt, keys } = await two();
    const { intents } = engineAt('a/').context;
    let release: () => void = () => undefined;
    held.turn = async () => {
      await new Promise<void>((resolve) => (release = resolve));
      await intents.record('user', { name: 'late' });
    };
    await at('a/', 'x', 0);
    await at('a/', 'later', 60_000);
    await advance(0);
    const disabled = mounts.disable('secret', ROOT_NAMESPACE, 'a');
    await settled();
    expect(turns[0]?.signal.aborted).toBe(true);
    release();
    await disabled;
    expect(log.join()).toMatch(/late.*revoke/);
    await advance(60 * 60_000);
    expect(turned(log)).toEqual(['a/x 1']);
    expect(keys()).toEqual([]);
  });

  it('that leaves something outside unsettled has it undone at its end', async () => {
    const { at, advance, log, held, engineAt } = await two();
    const { intents, transact } = engineAt('a/').context;
    held.turn = async () => {
      const kept = await intents.record('user', { name: 'kept' });
      await intents.record('user', { name: 'left' });
      await transact((view) => intents.settle(view, kept));
    };
    await at('a/', 'x', 0);
    await advance(0);
    expect(log.filter((line) => line.startsWith('rollback'))).toEqual(['rollback a/ user {"name":"left"}']);
  });

  it('costs nothing while it waits, however many there are, and little when all are late', async () => {
    const { engineAt, advance, log, node, mounts, store, time } = await two();
    const { transact, tasks } = engineAt('a/').context;
    const count = 1000;
    await transact(async (view) => {
      for (let n = 0; n < count; n++) await tasks.at(view, 'turn', `n${String(n)}`, time.nowMs + 24 * 60 * 60_000 + n);
    });
    await settled();
    let read = 0;
    const keys = store.keys.bind(store);
    store.keys = (range) => {
      const found = keys(range);
      if (range.from.startsWith('core/duties/')) read += 1 + found.length;
      return found;
    };
    mounts.deactivate();
    const next = node(true);
    await next.mounts.start();
    await next.mounts.activate();
    await advance(60 * 60_000);
    // Once a minute both mounts look at the first of each kind, since clocks are set.
    expect(read).toBeLessThan(1000);
    read = 0;
    time.nowMs += 48 * 60 * 60_000;
    await advance(60_000);
    expect(turned(next.log)).toHaveLength(count);
    expect(read).toBeLessThan(6 * count);
    expect(turned(log)).toEqual([]);
  });
});
