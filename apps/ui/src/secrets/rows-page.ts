import type { Environment } from './environments.ts';
import type { Listed } from './grid.ts';

/**
 * Gives the next secrets below a folder of a store, by their paths within it.
 *
 * @param folder '' or with its slash
 * @param after only what comes behind this path
 */
export type ListFolder = (folder: string, after: string, limit: number) => Promise<readonly Listed[]>;

/** The places of a store that stand side by side. */
export interface Layout {
  readonly environments: readonly Environment[];
  /** Whether secrets lie outside of them. */
  readonly hasOthers: boolean;
}

export interface RowsPage {
  readonly listed: readonly Listed[];
  /** The last row; undefined: there are no more. */
  readonly after: string | undefined;
}

/** Behind everything in a folder. */
export const END = '\u{10ffff}';
/** What is asked for where an environment may follow, which is left out. */
const LOOK = 50;

const withFolder = (folder: string, listed: Listed): Listed => ({ ...listed, path: folder + listed.path });

/** What lies in no environment. */
async function elsewhere(
  list: ListFolder,
  environments: readonly Environment[],
  after: string,
  limit: number,
): Promise<readonly Listed[]> {
  if (environments.length === 0) return list('', after, limit);
  const found: Listed[] = [];
  for (let from = after; found.length < limit;) {
    const page = await list('', from, LOOK);
    const folder = page
      .map(({ path }) => environments.find((environment) => path.startsWith(`${environment.folder}/`))?.folder)
      .find((name) => name !== undefined);
    found.push(...page.filter(({ path }) => folder === undefined || path < `${folder}/`));
    const last = page.at(-1);
    if (folder === undefined && (!last || page.length < LOOK)) break;
    from = folder === undefined ? (last?.path ?? '') : `${folder}/${END}`;
  }
  return found.slice(0, limit);
}

/**
 * The next rows of a store, each with its secrets in all environments, ordered by their paths there.
 *
 * @param limit how many secrets of each place are asked for
 */
export async function rowsPage(
  list: ListFolder,
  { environments, hasOthers }: Layout,
  after: string,
  limit: number,
): Promise<RowsPage> {
  const places = await Promise.all([
    ...environments.map(async ({ folder }) => ({
      folder: `${folder}/`,
      listed: await list(`${folder}/`, after, limit),
    })),
    ...(hasOthers ? [{ folder: '', listed: await elsewhere(list, environments, after, limit) }] : []),
  ]);
  // A row is whole where each place was asked as far as it.
  const ends = places.flatMap(({ listed }) => (listed.length < limit ? [] : (listed.at(-1)?.path ?? [])));
  const to = ends.sort()[0];
  return {
    listed: places.flatMap(({ folder, listed }) =>
      listed.filter(({ path }) => to === undefined || path <= to).map((each) => withFolder(folder, each)),
    ),
    after: to,
  };
}
