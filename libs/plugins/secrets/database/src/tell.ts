import type { MaybePromise } from '@coffer/kernel';
import type { StorageView } from '@coffer/sdk';
import type { Database } from './database.ts';

/** What Vault's engine says that it has done; what is about a role or a connection has its `name`. */
type Done =
  | 'config-write'
  | 'config-delete'
  | 'creds-create'
  | 'reset'
  | 'role-create'
  | 'role-update'
  | 'role-delete'
  | 'rotate-root'
  | 'static-role-create'
  | 'static-role-update'
  | 'static-role-delete';

/** @param path below the mount, without the name */
export const tell = (
  { mount }: Database,
  view: StorageView,
  done: Done,
  path: string,
  name: string,
): MaybePromise<void> =>
  mount.events.send(view, {
    type: `database/${done}`,
    path: `${path}/${name}`,
    modified: done !== 'reset',
    details: { name },
  });
