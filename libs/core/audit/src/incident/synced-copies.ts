import type { CoreRequestContext, LiveMount, SecretsSync, SyncedCopy } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import type { Investigation } from './investigation.ts';
import { isChange } from './path-accesses.ts';
import type { PathAccess } from './path-accesses.ts';
import { redacted } from './redaction.ts';

/** What secrets sync adds to the row of a secret or a static role. */
export interface Synced {
  readonly synced_copies?: readonly SyncedCopy[];
  /** Set while new values go to a destination that a leaked token may control. */
  readonly remedy?: string;
}

/** @param name the `secret_name` of its associations */
export type FindCopies = (mount: LiveMount, name: string) => Promise<Synced>;

const SYNC_WRITE = /^sys\/sync\/destinations\/([^/]+\/[^/]+)(?:\/associations\/set)?\/?$/;
const REMOVE_FIRST =
  'new values are synced to a destination that a leaked token changed or set an association on: first remove the ' +
  'association, then rotate';

/** The sync destination that an access changed or set an association on, as `type/name`. */
export const destinationOf = (access: PathAccess): string | undefined =>
  isChange(access) && access.operation !== 'delete' ? SYNC_WRITE.exec(access.mountPoint + access.path)?.[1] : undefined;

/** Call it after the last search of the logs. Like the sync status, it omits secrets that a policy restricts. */
export function copyFinder(sync: SecretsSync, context: CoreRequestContext, investigation: Investigation): FindCopies {
  const suspects = new Set<string>();
  for (const access of investigation.accesses.values()) {
    const destination = destinationOf(access);
    if (destination) suspects.add(`${access.namespace.id} ${destination}`);
  }
  return async (mount, name) => {
    const [{ syncSource }, { namespace }] = [mount.type, mount.entry];
    if (!syncSource) return {};
    const copies = (await sync.copiesOf(mount, name)).map((copy) => ({
      ...copy,
      external_names: copy.external_names.map((text) => redacted(text, investigation)),
    }));
    if (copies.length === 0) return {};
    const path = mount.prefix + syncSource.readPath(name);
    return {
      ...(permits(context, { namespace, path, operation: 'read', only: 'restrictions' }) && { synced_copies: copies }),
      ...(copies.some(({ destination }) => suspects.has(`${namespace.id} ${destination}`)) && { remedy: REMOVE_FIRST }),
    };
  };
}
