import { RetiredCredentials, keepsStoredPassword } from '@coffer/schedule';
import type { CredentialSpec } from '@coffer/schedule';
import type { RequestContext, RootCredential, StorageView } from '@coffer/sdk';
import { connections } from './connection.ts';
import type { Connection } from './connection.ts';
import type { Database } from './database.ts';
import { mayLeadElsewhere } from './stored-password.ts';

interface ConnectionWrite {
  readonly name: string;
  /** The `password` of the request. */
  readonly sent: string | undefined;
  readonly before: Connection | undefined;
  readonly after: Connection;
}

const passwordOf = ({ details }: Connection): string => details.password ?? '';

const withPassword = (connection: Connection, password: string): Connection => ({
  ...connection,
  details: { ...connection.details, password },
});

const isMoved = (before: Connection, after: Connection): boolean =>
  after.details.username !== before.details.username ||
  mayLeadElsewhere(before, withPassword(after, passwordOf(before)));

/** How a connection holds its root password. */
export const rootCredential = (database: Database): CredentialSpec<Connection> => ({
  field: 'password',
  configs: connections,
  secretOf: passwordOf,
  pendingOf: (connection) => (connection.nextPassword ? withPassword(connection, connection.nextPassword) : undefined),
  withCredential: (connection, from) => withPassword(connection, passwordOf(from)),
  isMoved,
  authenticate: (connection, signal) =>
    database.logIn(connection, connection.details.username ?? '', passwordOf(connection), signal),
});

/** The same for a restore. */
export const connectionPassword: RootCredential<Connection> = {
  hasSecret: (connection) => passwordOf(connection) !== '',
  isMoved,
  withCredentialOf: (connection, from) => ({
    ...withPassword(connection, passwordOf(from)),
    nextPassword: from.nextPassword,
    restartPasswords: from.restartPasswords,
  }),
};

/** Records that a rotation has replaced the password of `former`. */
export async function retirePassword(
  { mount }: Database,
  view: StorageView,
  name: string,
  former: Connection,
  generated: string,
): Promise<void> {
  const { password = '' } = former.details;
  await new RetiredCredentials(mount, view, name).add(password, generated);
}

/** The connection to store in place of `after`: with the stored password, if a rotation has replaced it. */
export async function withValidPassword(
  database: Database,
  context: RequestContext,
  { name, sent, before, after }: ConnectionWrite,
): Promise<Connection> {
  if (!before || !sent) return after;
  const { mount } = database;
  const { password = '' } = before.details;
  const isKept = await keepsStoredPassword(mount, context, {
    name,
    field: 'password',
    sent,
    stored: password,
    pending: before.nextPassword,
    isMoved: isMoved(before, after),
    logIn: (candidate, signal) => database.logIn(after, after.details.username ?? '', candidate, signal),
  });
  return isKept ? { ...withPassword(after, password), nextPassword: before.nextPassword } : after;
}
