import type { Listed } from './grid.ts';
import { rowsPage } from './rows-page.ts';
import type { ListFolder } from './rows-page.ts';

const ENVIRONMENTS = ['prod', 'dev'].map((folder) => ({ folder, name: folder, stake: 'full', rank: 0 }) as const);

/** A server with these secrets. */
const serverWith =
  (paths: readonly string[]): ListFolder =>
  (folder, after, limit) =>
    Promise.resolve(
      paths
        .filter((path) => path.startsWith(folder) && path.slice(folder.length) > after)
        .sort()
        .slice(0, limit)
        .map((path): Listed => ({
          path: path.slice(folder.length),
          version: 1,
          updated: '',
          state: 'present',
          owner: '',
        })),
    );

/** The same numbers each time (xorshift). */
function numbers(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % below;
  };
}

const FOLDERS = ['prod/', 'dev/', '', 'de', 'prod', 'z/'];

it.each(Array.from({ length: 40 }, (_, at) => at + 1))(
  'gives each secret once, and whole rows (seed %i)',
  async (seed) => {
    const next = numbers(seed);
    const paths = [
      ...new Set(
        Array.from(
          { length: 1 + next(300) },
          () => (FOLDERS[next(6)] ?? '') + next(99).toString(3).split('').join('/'),
        ),
      ),
    ];
    const list = serverWith(paths);
    const limit = 1 + next(70);
    const found: string[] = [];
    const rows = new Set<string>();
    for (let after: string | undefined = ''; after !== undefined;) {
      const page = await rowsPage(list, { environments: ENVIRONMENTS, hasOthers: true }, after, limit);
      const here = new Set(page.listed.map(({ path }) => path.replace(/^(prod|dev)\//, '')));
      for (const row of here) expect(rows.has(row)).toBe(false);
      for (const row of here) rows.add(row);
      found.push(...page.listed.map(({ path }) => path));
      after = page.after;
    }
    expect(found.sort()).toEqual(paths.sort());
  },
);
