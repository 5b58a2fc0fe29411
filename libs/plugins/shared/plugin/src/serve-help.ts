import type { LiveMount } from '@coffer/core-api';
import { describeHelp } from '@coffer/core-system';
import type { PathMatch } from '@coffer/sdk';
import type { WireResponse } from './plugin.ts';

/** Vault reads only numbered responses. With a `default` one, its whole OpenAPI document fails, for all mounts. */
const withoutDefaultResponse = (key: string, value: unknown): unknown =>
  key === 'default' && typeof value === 'object' && value !== null && '$ref' in value ? undefined : value;

/** Help and OpenAPI of a path, or of the whole mount. @throws RequestError `unsupported-path` */
export function serveHelp(mount: LiveMount, relativePath: string, match: PathMatch<unknown> | undefined): WireResponse {
  const { data } = describeHelp({ mount, relativePath, ...(match && { path: match.path }) });
  return { data: JSON.stringify(data, withoutDefaultResponse) };
}
