import { keyPages, parseFrozen } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import { RequestError, definePath, field, returns } from '@coffer/sdk';
import type { PathDeclaration, ResponseWith } from '@coffer/sdk';
import type { NodeReplication } from '../replication/node-replication.ts';
import { operate, supported } from '../replication/operation-path.ts';
import { LEFTOVERS_PREFIX, leftoverShape } from './leftovers.ts';
import type { Leftover } from './leftovers.ts';

const PAGE_SIZE = 256;

async function readLeftovers({ deps: { barrier } }: NodeReplication): Promise<Record<string, Leftover>> {
  const byId: Record<string, Leftover> = {};
  for await (const keys of keyPages(barrier, LEFTOVERS_PREFIX, PAGE_SIZE)) {
    for (const key of keys) {
      const leftover = (await barrier.getParsed(key, parseFrozen)) as Leftover | undefined;
      if (leftover) byId[key.slice(LEFTOVERS_PREFIX.length)] = leftover;
    }
    await loopShare();
  }
  return byId;
}

function dismiss(available: NodeReplication | undefined, id: string): ResponseWith<never> {
  return operate(available, async (site, { deps }) => {
    const pages = id === 'all' ? keyPages(deps.raft, LEFTOVERS_PREFIX, PAGE_SIZE) : [[LEFTOVERS_PREFIX + id]];
    for await (const keys of pages)
      await site.context.update(() => ({ ops: keys.map((key) => ({ kind: 'delete' as const, key })) }));
  });
}

/** `sys/storage/raft/restore-leftovers`, and its entries. */
export const leftoverPaths = (replication: NodeReplication | undefined): readonly PathDeclaration<unknown>[] => [
  definePath('storage/raft/restore-leftovers', {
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
  definePath('storage/raft/restore-leftovers/:id', {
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
