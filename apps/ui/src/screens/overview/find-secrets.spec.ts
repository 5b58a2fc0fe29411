import { findSecrets } from './find-secrets.ts';

async function find(sizes: readonly number[], warnings: readonly string[] = []) {
  const mounts = sizes.map((_, at) => ({ path: `kv${String(at)}/`, type: 'kv', description: '', options: null }));
  const all = mounts.flatMap(({ path }, at) =>
    Array.from({ length: sizes[at] ?? 0 }, (_, name) => path + String(name)),
  );
  let searches = 0;
  const { secrets, isPartial } = await findSecrets(mounts, ({ after, limit }) => {
    searches++;
    return Promise.resolve({ data: { keys: all.filter((key) => key > after).slice(0, limit) }, warnings });
  });
  return { found: mounts.map((mount) => secrets.filter((one) => one.mount === mount).length), searches, isPartial };
}

it.each([
  [[], [], 0, false],
  [[2, 0, 3], [2, 0, 3], 1, false],
  [[600, 3], [500, 3], 2, true],
  [[600, 600, 600, 600, 1], [500, 500, 500, 500, 0], 4, true],
])('searches mounts with %j secrets in a bounded number of requests', async (sizes, found, searches, isPartial) => {
  expect(await find(sizes)).toEqual({ found, searches, isPartial });
});

it('does not take a skipped mount for an empty one', async () => {
  expect(await find([0], ['kv0/ was not searched'])).toMatchObject({ isPartial: true });
});
