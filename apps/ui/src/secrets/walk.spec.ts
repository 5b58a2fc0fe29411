import { listedOf } from './grid.ts';
import type { ListFolder } from './rows-page.ts';
import { walked } from './walk.ts';

/** A server that returns three names at a time, and where `hidden/` can only be searched. */
function walkOf(paths: readonly string[], requests = new Set<string>()): ListFolder {
  const below = (folder: string): string[] =>
    paths.flatMap((path) => (path.startsWith(folder) ? path.slice(folder.length) : [])).sort();
  return walked(
    (folder, after) => {
      requests.add(`${folder} ${after}`);
      const names = [...new Set(below(folder).map((path) => path.replace(/\/.*/, '/')))].filter((name) => name > after);
      const needsSearch = folder === 'hidden/';
      return Promise.resolve({ names: needsSearch ? [] : names.slice(0, 3), hasMore: names.length >= 3, needsSearch });
    },
    (folder, after, limit) =>
      Promise.resolve(
        below(folder)
          .flatMap((path) => (path > after ? listedOf(path) : []))
          .slice(0, limit),
      ),
  );
}

it.each([1, 2, 3, 5, 50])('gives each secret once and in order, in pages of %i', async (limit) => {
  const paths = ['a', 'a-b', 'a/b', 'a/b/c', 'a/b/d', 'a/c', 'a/d', 'a0', 'hidden/a', 'hidden/b/c', 'x/y/z', 'z'];
  const found: string[] = [];
  for (let size = limit; size === limit;) {
    const page = await walkOf(paths)('', found.at(-1) ?? '', limit);
    found.push(...page.map(({ path }) => path));
    size = page.length;
  }
  expect(found).toEqual(paths);
});

it('lists only the folders of the page', async () => {
  const requests = new Set<string>();
  const paths = Array.from({ length: 2000 }, (_, at) => `app-${String(at)}/config`);
  expect(await walkOf(paths, requests)('', '', 6)).toHaveLength(6);
  expect(requests.size).toBe(2 + 6);
});
