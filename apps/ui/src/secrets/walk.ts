import type { FolderPage } from './folders.ts';
import { listedOf } from './grid.ts';
import type { Listed } from './grid.ts';
import type { ListFolder } from './rows-page.ts';

/** Sibling folders that are listed at the same time. */
const AT_ONCE = 8;

/**
 * Lists recursively with plain lists, and only as far as the page reaches.
 *
 * @param read must cache its results
 * @param search for the folders that need it
 */
export function walked(read: (folder: string, after: string) => Promise<FolderPage>, search: ListFolder): ListFolder {
  const walk: ListFolder = async (folder, after, limit) => {
    const resumed = after.slice(0, after.indexOf('/') + 1);
    let page = await read(folder, resumed || after);
    if (page.needsSearch) return search(folder, after, limit);
    const found: Listed[] = [];
    const enter = async (name: string, from: string): Promise<void> => {
      for (const each of await walk(folder + name, from, limit - found.length))
        found.push({ ...each, path: name + each.path });
    };
    if (resumed !== '') await enter(resumed, after.slice(resumed.length));
    for (;;) {
      for (const [at, name] of page.names.entries()) {
        if (found.length >= limit) break;
        const next = at % AT_ONCE === 0 ? page.names.slice(at, at + Math.min(AT_ONCE, limit - found.length)) : [];
        await Promise.all(next.filter((each) => each.endsWith('/')).map((each) => read(folder + each, '')));
        if (name.endsWith('/')) await enter(name, '');
        else found.push(listedOf(name));
      }
      if (!page.hasMore || found.length >= limit) return found;
      page = await read(folder, page.names.at(-1) ?? '');
    }
  };
  return walk;
}
