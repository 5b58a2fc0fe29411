import { loopShare } from '@coffer/kernel';
import type { Page, ReadableView } from '@coffer/sdk';

/** How many keys are read at a time, so that a large mount neither fills the memory nor blocks the loop. */
const KEYS_PER_ROUND = 1000;

/** Whether a caller goes page by page. */
export const isPaged = (page: { readonly after?: string | undefined; readonly limit?: number | undefined }): boolean =>
  (page.after !== undefined && page.after !== '') || (page.limit !== undefined && page.limit > 0);

/** The names of the entries below a folder ('' or ending with `/`), relative to it, sorted by bytes. */
export async function scanBelow(
  view: ReadableView,
  folder: string,
  page: Page,
  isShown: (name: string) => boolean,
): Promise<string[]> {
  const names: string[] = [];
  const wanted = page.limit ?? Number.POSITIVE_INFINITY;
  let limit = Math.min(KEYS_PER_ROUND, wanted);
  let from = folder + (page.after === undefined ? '' : `${page.after}\u0001`);
  while (names.length < wanted) {
    await loopShare();
    const keys = await view.keys({ from, to: `${folder}\u{10ffff}`, limit });
    const shown = keys.map((key) => key.slice(folder.length)).filter(isShown);
    names.push(...shown.slice(0, wanted - names.length));
    const last = keys.at(-1);
    if (keys.length < limit || last === undefined) break;
    from = `${last}\u0001`;
    limit = KEYS_PER_ROUND;
  }
  return names;
}
