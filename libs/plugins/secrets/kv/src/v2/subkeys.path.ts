import { definePath, field, isRawJson } from '@coffer/sdk';
import { readVersion } from './data.path.ts';
import type { Kv2 } from './kv2.ts';
import { versionData } from './records.ts';
import { subkeysResponse } from '../responses.ts';
import { ofSubkeys } from './other-paths.ts';

/** The names in a secret, without its values: what is no object, is empty or lies deeper than `depth` becomes null. */
export function subkeysOf(value: unknown, depth: number): Readonly<Record<string, unknown>> | null {
  if (typeof value !== 'object' || value === null || Array.isArray(value) || isRawJson(value)) return null;
  const entries = Object.entries(value);
  if (depth === 0 || entries.length === 0) return null;
  return Object.fromEntries(entries.map(([name, inner]) => [name, subkeysOf(inner, depth - 1)]));
}

export const subkeysPath = definePath('subkeys/:path*', {
  fields: {
    path: field.name('Location of the secret.'),
    version: field.int('Version to read. Default: the latest.', { default: 0 }),
    depth: field.int('Maximum nesting depth; 0 for no limit.', { default: 0 }),
  },
  help: { synopsis: 'Reads the structure of a secret without its values.' },
  otherPaths: ofSubkeys,
  read: {
    summary: 'The keys of a secret',
    response: subkeysResponse,
    handler: async (_: Kv2, { path, version, depth }, { view, nowMs }) => {
      const found = await readVersion(view, path, version, nowMs);
      if (!found) return undefined;
      const metadata = versionData(found.key, found.version);
      if (found.data === undefined) return { status: 404, data: { metadata, subkeys: null } };
      const levels = depth > 0 ? depth : Number.POSITIVE_INFINITY;
      const subkeys = found.data === null ? null : (subkeysOf(found.data, levels) ?? {});
      return { data: { metadata, subkeys } };
    },
  },
});
