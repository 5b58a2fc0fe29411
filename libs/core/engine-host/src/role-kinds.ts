/* Reads a mount's roles by the table that its type declares. */
import type { LiveMount } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import { recordKeys } from '@coffer/sdk';
import type { RoleCredentials } from '@coffer/sdk';

/** The valid credentials of a static role. */
export interface StaticCredentials {
  readonly role: string;
  /** The path that returns them, below the mount. */
  readonly path: string;
  /** They are compared, and never shown. */
  readonly values: readonly string[];
}

/** What a mount's type declares of its static roles, if it has any. */
export function roleCredentialsOf({ type }: LiveMount): RoleCredentials | undefined {
  return type.roles?.find(({ credentials }) => credentials)?.credentials;
}

export async function* staticCredentialsOf({ type, context: { view } }: LiveMount): AsyncGenerator<StaticCredentials> {
  for (const { records, credentials } of type.roles ?? []) {
    if (!credentials) continue;
    for await (const role of recordKeys(view, records.prefix)) {
      const values = await credentials.values(view, role);
      if (values) yield { role, path: credentials.folder + role, values };
    }
  }
}

/** The paths, below the mount, of the roles that own an account in another system. */
export async function rolesWithAccounts({ type, context: { view } }: LiveMount): Promise<readonly string[]> {
  const paths: string[] = [];
  for (const { records, folder, ownsAccount } of type.roles ?? []) {
    if (!ownsAccount) continue;
    for await (const name of recordKeys(view, records.prefix)) {
      await loopShare();
      if (await ownsAccount(view, name)) paths.push(folder + name);
    }
  }
  return paths;
}
