import { defineCorePath } from '@coffer/core-define-part';
import { LEFTOVERS_PREFIX, leftoverPages, leftoverShape } from '@coffer/rollback';
import type { Leftover } from '@coffer/rollback';
import { RequestError, field, returns } from '@coffer/sdk';
import type { PathDeclaration, ResponseWith } from '@coffer/sdk';
import type { NodeReplication } from '../replication/node-replication.ts';
import { operate, supported } from '../replication/operation-path.ts';

async function readLeftovers(replication: NodeReplication): Promise<Record<string, Leftover>> {
  const pages = await Array.fromAsync(leftoverPages(replication));
  return Object.fromEntries(pages.flatMap((page) => [...page]));
}

function dismiss(available: NodeReplication | undefined, id: string): ResponseWith<never> {
  return operate(available, async (site, replication) => {
    const remove = (ids: readonly string[]): Promise<unknown> =>
      site.context.update(() => ({
        ops: ids.map((one) => ({ kind: 'delete' as const, key: LEFTOVERS_PREFIX + one })),
      }));
    if (id !== 'all') await remove([id]);
    else for await (const page of leftoverPages(replication)) await remove([...page.keys()]);
  });
}

/** `sys/storage/raft/restore-leftovers`, and its entries. */
export const leftoverPaths = (replication: NodeReplication | undefined): readonly PathDeclaration<unknown>[] => [
  defineCorePath('storage/raft/restore-leftovers', {
    fields: {},
    help: { synopsis: 'Lists what restores have left in other systems, such as the users of unknown leases.' },
    sudo: true,
    onSecondary: 'serve',
    list: {
      summary: 'List what restores have left in other systems',
      response: returns.keyInfo(leftoverShape),
      handler: async () => {
        const byId = await readLeftovers(supported(replication));
        const keys = Object.keys(byId);
        if (keys.length === 0) throw new RequestError('not-found');
        return { data: { keys, key_info: byId } };
      },
    },
  }),
  defineCorePath('storage/raft/restore-leftovers/:id', {
    fields: { id: field.name('The ID of an entry, or "all".') },
    help: { synopsis: 'Dismisses what a restore has left in another system. It changes nothing there.' },
    sudo: true,
    onSecondary: 'serve',
    delete: {
      summary: 'Dismiss what a restore has left in another system',
      response: returns.empty,
      handler: (_: unknown, { id }) => dismiss(replication, id),
    },
  }),
];
