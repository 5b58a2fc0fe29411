import { Hopeless, eventually, until } from './eventually.ts';

it('polls past errors and falsy results', async () => {
  const steps = [() => Promise.reject(new Error('refused')), () => Promise.resolve(0), () => Promise.resolve(7)];
  expect(await eventually('a number', () => steps.shift()?.())).toBe(7);
});

it('names what it waited for, and the last error', async () => {
  const waiting = eventually('a leader', () => Promise.reject(new Error('refused')), 1);
  await expect(waiting).rejects.toThrow('a leader: not within 1 ms (last: refused)');
});

it('stops at a hopeless error, and `until` at any', async () => {
  await expect(eventually('a node', () => Promise.reject(new Hopeless('it exited')))).rejects.toThrow(/^it exited$/);
  await expect(until(() => Promise.reject(new Error('refused')))).rejects.toBeInstanceOf(Hopeless);
});
