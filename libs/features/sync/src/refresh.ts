/* Makes all associations of a destination due. There may be more than fit into one transaction. */
import { DueIndex, EMPTY } from '@coffer/core-scheduler';
import { trustedMs } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { DUE_PREFIX, idPages, markPending, readAssociation, targetPages } from './association-store.ts';
import type { SyncDeps } from './deps.ts';
import { destinations, readerIn } from './records.ts';
import type { Association, Target } from './records.ts';

/** By `<namespace ID>/<destination>`, or `ALL_DESTINATIONS`. */
export const REFRESHES = new DueIndex(`${DUE_PREFIX}refresh/`);
export const ALL_DESTINATIONS = '*';

export function requestRefresh({ clock }: SyncDeps, tx: Transaction, name: string): void {
  tx.put(REFRESHES.key(trustedMs(clock), name), EMPTY);
}

/** Changes each association of a destination. Few share a transaction, as running attempts conflict with it. */
export async function changeEach(
  { barrier, transactor }: SyncDeps,
  { namespaceId, destination }: Pick<Target, 'namespaceId' | 'destination'>,
  change: (tx: Transaction, target: Target, association: Association) => Promise<void> | void,
): Promise<void> {
  const size = 16;
  for await (const targets of targetPages(barrier, namespaceId, destination))
    for (let at = 0; at < targets.length; at += size)
      await transactor.run(async (tx) => {
        for (const target of targets.slice(at, at + size)) {
          const association = await readAssociation(tx, target);
          if (association) await change(tx, target, association);
        }
      });
}

/** Processes an entry of `REFRESHES`. The next leader starts an interrupted one again. */
export async function refresh(deps: SyncDeps, name: string, dueMs: number): Promise<void> {
  if (name === ALL_DESTINATIONS) {
    for await (const { id } of deps.namespaces.within(ROOT_NAMESPACE)) await refreshNamespace(deps, id);
  } else {
    const slash = name.indexOf('/');
    const place = { namespaceId: name.slice(0, slash), destination: name.slice(slash + 1) };
    await changeEach(deps, place, (tx, target, association) =>
      markPending(tx, target, { ...association, checkMs: 0 }, trustedMs(deps.clock)),
    );
  }
  await deps.transactor.run((tx) => tx.delete(REFRESHES.key(dueMs, name)));
}

async function refreshNamespace(deps: SyncDeps, namespaceId: string): Promise<void> {
  for await (const ids of idPages(readerIn(deps.barrier, namespaceId), destinations.prefix))
    await deps.transactor.run((tx) => ids.forEach((id) => requestRefresh(deps, tx, `${namespaceId}/${id}`)));
}
