import type { Route } from '@coffer/core-api';
import type { LoginGrant } from '@coffer/sdk';
import { ReadOnlyMountView } from './mount-view.ts';

/**
 * The user or role that a request to an auth method writes or deletes.
 *
 * @param values the handler's fields, which keep the case of a name where the route's path does not
 */
export async function grantAt(
  reader: ConstructorParameters<typeof ReadOnlyMountView>[0],
  { mount, path }: Route,
  values: Readonly<Record<string, unknown>>,
): Promise<LoginGrant | undefined> {
  if (!path || !mount.type.loginGrants) return undefined;
  const written = path.pattern.replaceAll(/:(\w+)[+*?]?/g, (_, name: string) => String(values[name]));
  const view = new ReadOnlyMountView(reader, mount.storagePrefix);
  for await (const grant of mount.type.loginGrants(mount.engine, view, written)) return grant;
  return undefined;
}
