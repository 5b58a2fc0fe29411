import type { ReadableView } from '@coffer/sdk';
import { LISTED_AT_ONCE, NameWalk } from './name-walk.ts';

it.each([0, 5, LISTED_AT_ONCE, 2500])('gives each of %d names once, and lists them in few calls', async (count) => {
  const names = Array.from({ length: count }, (_, at) => `folder/${String(at).padStart(4, '0')}`);
  const stored = ['a', ...names.map((name) => `a/${name}`), 'a0', 'b/other'];
  let calls = 0;
  const keys: ReadableView['keys'] = ({ from, to, limit }) => {
    calls++;
    return stored.filter((key) => key >= from && key < to).slice(0, limit);
  };
  const walk = new NameWalk({ keys } as ReadableView);
  const given: string[] = [];
  for (let page = 0; page <= Math.ceil(count / 16); page++) {
    const next = () => walk.few({ prefix: 'a/' }, given.at(-1) ?? '', 16);
    const found = await next();
    // As for a transaction that begins again.
    expect(await next()).toEqual(found);
    given.push(...found);
  }
  expect(given).toEqual(names);
  expect(calls).toBe(Math.floor(count / LISTED_AT_ONCE) + 1);
});
