import { loadOnce } from './load-once.ts';

it('shares a load between callers, and repeats only one that failed', async () => {
  let loads = 0;
  const load = loadOnce(() => (++loads === 1 ? Promise.reject(new Error('EMFILE')) : Promise.resolve(loads)));
  expect((await Promise.allSettled([load(), load()])).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect([await load(), await load()]).toEqual([2, 2]);
});
