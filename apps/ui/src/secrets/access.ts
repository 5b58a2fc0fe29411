import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { readAccess } from '../api/capabilities.ts';
import type { Access, Capability, Condition } from '../api/capabilities.ts';

/** What the token may do at one path. */
export interface PathAccess {
  readonly may: (capability: Capability) => boolean;
  /** What a request that it may send has yet to pass. */
  readonly needs: (capability: Capability) => Condition | undefined;
  /** Without approval or MFA, so the page may send it by itself. */
  readonly mayAtOnce: (capability: Capability) => boolean;
}

/** Keeps a request within the server's limits on the number and length of its paths. */
const [PATHS_MAX, CHARACTERS_MAX] = [1000, 90_000];

/** Undefined: the token may not check its capabilities. */
type Granted = Access | undefined;

let batch: { readonly paths: Set<string>; readonly granted: Promise<Granted>; characters: number } | undefined;

async function sendBatch(client: QueryClient, paths: ReadonlySet<string>): Promise<Granted> {
  await new Promise((resolve) => setTimeout(resolve));
  if (batch?.paths === paths) batch = undefined;
  return unlessDenied(readAccess(client, [...paths]));
}

/** Paths that are checked at the same time share one request. @throws ApiError */
export async function accessTo(client: QueryClient, path: string): Promise<PathAccess> {
  if (!batch || batch.paths.size >= PATHS_MAX || batch.characters >= CHARACTERS_MAX) {
    const paths = new Set<string>();
    batch = { paths, granted: sendBatch(client, paths), characters: 0 };
  }
  batch.paths.add(path);
  batch.characters += path.length;
  const granted = await batch.granted;
  return {
    may: (capability) => granted?.may(path, capability) ?? false,
    needs: (capability) => granted?.requires(path, capability)[0],
    mayAtOnce: (capability) => granted?.mayAtOnce(path, capability) ?? false,
  };
}

/** Undefined for a denial. Capabilities do not show every restriction, and may have changed. @throws ApiError */
export async function unlessDenied<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return undefined;
    throw error;
  }
}
