import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { isGranted } from '../../api/capabilities.ts';
import type { Capability } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';

/** Null, and no request, unless the token has all these capabilities on the path. @throws ApiError */
export async function readIfGranted<T>(
  queries: QueryClient,
  path: string,
  capabilities: readonly Capability[],
  read: () => Promise<T>,
): Promise<T | null> {
  for (const capability of capabilities) if (!(await isGranted(queries, capability, path))) return null;
  return read();
}

/** As `readIfGranted`, for a path that only the root namespace has. @throws ApiError */
export async function readInRoot<T>(...args: Parameters<typeof readIfGranted<T>>): Promise<T | null> {
  if (namespace() !== '') return null;
  try {
    return await readIfGranted(...args);
  } catch (error) {
    // A listener with `chroot_namespace` puts the page in a namespace without its knowledge: the path is then a 400.
    if (error instanceof ApiError && error.status === 400) return null;
    throw error;
  }
}
