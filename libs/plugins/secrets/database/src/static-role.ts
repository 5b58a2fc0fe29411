import type { StaticUser } from '@coffer/schedule';
import { collection } from '@coffer/sdk';
import type { ReadableView } from '@coffer/sdk';
import type { CredentialConfig } from './credential.ts';

/** A user who is there already, and whose password is changed again and again. */
export interface StaticRole extends StaticUser {
  readonly dbName: string;
  readonly rotationStatements: readonly string[];
  readonly credential: CredentialConfig;
  /** Whether the user kept its password when the role was created. Unknown of roles from earlier releases. */
  readonly skippedImportRotation?: boolean;
  /** The connection's address has changed since `password` was set, so that server must not receive it. */
  readonly hasNewServer?: true | undefined;
}

export const staticRoles = collection<StaticRole>('static-role/');

/** Of all connections, with their names. */
export async function* allStaticRoles(view: ReadableView): AsyncGenerator<readonly [name: string, role: StaticRole]> {
  for (const name of await staticRoles.list(view)) {
    const role = await staticRoles.get(view, name);
    if (role) yield [name, role];
  }
}
