/* Without an ACL file, a restart of Redis brings back the password of its configuration file. */
import type { MountContext, StorageView } from '@coffer/sdk';
import type { Connection } from '../connection.ts';
import { mayLeadElsewhere } from '../stored-password.ts';
import { isRedis } from './unsaved-users.ts';

const RESTART_PASSWORDS_FORMAT = 8;

/**
 * Returns `Connection.restartPasswords` after a rotation of `former`: the password that it replaced, which
 * `CONFIG REWRITE` may have saved, and the one that an operator wrote.
 */
export async function restartPasswordsAfter(
  { system }: MountContext,
  view: StorageView,
  former: Connection,
): Promise<Connection['restartPasswords']> {
  if (!isRedis(former) || (await system.dataFormat(view)) < RESTART_PASSWORDS_FORMAT) return undefined;
  const replaced = former.details.password ?? '';
  const written = former.restartPasswords?.at(-1) ?? replaced;
  return [...new Set([replaced, written])];
}

/** Keeps them through a write that changes neither the password nor where it is sent. */
export function withRestartPasswords(before: Connection | undefined, after: Connection): Connection {
  if (!before?.restartPasswords || !isRedis(after)) return after;
  const isChanged = before.details.password !== after.details.password || mayLeadElsewhere(before, after);
  return isChanged ? after : { ...after, restartPasswords: before.restartPasswords };
}
