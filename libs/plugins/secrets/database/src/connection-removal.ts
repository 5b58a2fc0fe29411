import { rolePaths } from '@coffer/sdk';
import type { ReadableView, Removal } from '@coffer/sdk';
import { connections } from './connection.ts';
import { roles } from './role.ts';
import { staticRoles } from './static-role.ts';

/** The roles of a connection, and their leases. */
export async function connectionRemoval(view: ReadableView, name: string): Promise<Removal | undefined> {
  if (!(await connections.has(view, name))) return undefined;
  const uses = ({ dbName }: { readonly dbName: string }): boolean => dbName === name;
  const dynamic = await rolePaths(view, roles, '', uses);
  return {
    roles: [...dynamic.map((role) => `roles/${role}`), ...(await rolePaths(view, staticRoles, 'static-roles/', uses))],
    leases: dynamic.map((role) => `creds/${role}/`),
  };
}
