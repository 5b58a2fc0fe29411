import { defineTask, singleton } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { certificates, noteEnd } from './certificate-store.ts';
import type { NameWalk } from '../names/name-walk.ts';
import { RECORDS_AT_ONCE, pieceByPiece } from '../piece-by-piece.ts';
import type { Pki } from '../pki.ts';

/** How far certificates from before there was an order by their ends have been put into it. */
const progress = singleton<{ readonly after: string; readonly isWhole: boolean }>('config/ends');

/** Puts older certificates into the order by their ends, page by page. */
export const orderingByEnd = defineTask('order-by-end', {
  work: 'derived-data',
  run: ({ mount }: Pki, name: string): Promise<void> =>
    pieceByPiece(mount, orderPage, (view, atMs) => orderingByEnd.at(mount, view, name, atMs)),
});

async function orderPage(view: StorageView, walk: NameWalk): Promise<number | undefined> {
  const { after = '' } = (await progress.get(view)) ?? {};
  const page = await walk.few(certificates, after, RECORDS_AT_ONCE);
  for (const key of page) {
    const stored = await certificates.get(view, key);
    if (stored) noteEnd(view, key, stored);
  }
  const isWhole = page.length < RECORDS_AT_ONCE;
  progress.put(view, { after: page.at(-1) ?? after, isWhole });
  return isWhole ? undefined : 0;
}

export const isOrderedByEnd = async (view: ReadableView): Promise<boolean> =>
  (await progress.get(view))?.isWhole ?? false;

/** On the active node, when it begins to lead: a mount without certificates needs no work. */
export async function beginOrdering({ mount }: Pki): Promise<void> {
  if (await isOrderedByEnd(mount.view)) return;
  await mount.transact(async (view) => {
    if ((await certificates.list(view, '', { limit: 1 })).length > 0)
      await orderingByEnd.at(mount, view, 'older', mount.clock.nowMs());
    else progress.put(view, { after: '', isWhole: true });
  });
}
