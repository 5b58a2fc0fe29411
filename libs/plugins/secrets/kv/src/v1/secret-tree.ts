import { badRequest } from '@coffer/sdk';
import type { SecretTree, WholeSecret } from '@coffer/sdk';
import { entryRecords } from './entry-records.ts';

const same = (name: string): string => name;

/** @throws RequestError `bad-request` for what version 1 cannot keep */
function onlyData({ versions, customMetadata }: WholeSecret, name: string): Readonly<Record<string, unknown>> {
  const [version, ...others] = versions;
  if (others.length > 0 || customMetadata !== null)
    throw badRequest(`"${name}" has versions or metadata, which KV version 1 cannot store`);
  if (!version?.data || version.deletedMs !== 0)
    throw badRequest(`KV version 1 cannot store "${name}": it has no data`);
  return version.data;
}

/** Version 1: one entry under each name. */
export const kv1Secrets: SecretTree = {
  prefix: entryRecords.prefix,
  listPath: same,
  readPaths: (name) => [name],
  reads: (name) => [{ operation: 'read', path: name, data: {} }],
  deletePath: same,
  events: { written: 'kv-v1/write', removed: 'kv-v1/delete' },
  writes: (name, { versions }) => [{ path: name, data: versions.at(-1)?.data ?? {} }],
  take: async (view, name) => {
    const data = await entryRecords.get(view, name);
    return (
      data && {
        versions: [{ version: 1, createdMs: 0, deletedMs: 0, destroyed: false, data }],
        customMetadata: null,
      }
    );
  },
  put: (view, name, secret) => {
    entryRecords.put(view, name, onlyData(secret, name));
  },
  remove: (view, name) => {
    entryRecords.delete(view, name);
  },
};
