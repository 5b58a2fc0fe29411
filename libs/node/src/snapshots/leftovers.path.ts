import { defineCorePath } from '@coffer/core-define-part';
import { LEFTOVERS_PREFIX, SITE_LEFTOVERS_PREFIX } from '@coffer/core-records';
import type { Site } from '@coffer/replication';
import { leftoverShape, listedLeftovers } from '@coffer/rollback';
import { RequestError, badRequest, field, returns } from '@coffer/sdk';
import type { PathDeclaration, ResponseWith } from '@coffer/sdk';
import type { NodeReplication } from '../replication/node-replication.ts';
import { operate, supported } from '../replication/operation-path.ts';

const DISMISSED_AT_ONCE = 256;

async function deleteLeftovers(site: Site, replication: NodeReplication, ids: readonly string[]): Promise<void> {
  const { barrier, services } = replication.deps;
  const replicated: string[] = [];
  for (const id of ids) if (await barrier.get(LEFTOVERS_PREFIX + id)) replicated.push(LEFTOVERS_PREFIX + id);
  if (replicated.length > 0) {
    if (replication.records.site?.mode === 'secondary') throw badRequest('dismiss leftovers on the primary cluster');
    const transactor = services()?.transactor;
    if (!transactor) throw new RequestError('sealed');
    await transactor.run((tx) => replicated.forEach((key) => tx.delete(key)));
  }
  const ops = ids.map((id) => ({ kind: 'delete' as const, key: SITE_LEFTOVERS_PREFIX + id }));
  await site.context.update(() => ({ ops }));
}

function dismiss(available: NodeReplication | undefined, id: string): ResponseWith<never> {
  return operate(available, async (site, replication) => {
    const ids = id === 'all' ? await Array.fromAsync(listedLeftovers(replication), ([each]) => each) : [id];
    for (let at = 0; at < ids.length; at += DISMISSED_AT_ONCE)
      await deleteLeftovers(site, replication, ids.slice(at, at + DISMISSED_AT_ONCE));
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
        const byId = Object.fromEntries(await Array.fromAsync(listedLeftovers(supported(replication))));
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
