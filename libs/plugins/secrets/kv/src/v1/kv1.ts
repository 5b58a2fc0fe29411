import {
  badRequest,
  coerce,
  coerceFields,
  definePath,
  field,
  isRawJson,
  listResponse,
  pageFields,
  pageOf,
  returns,
} from '@coffer/sdk';
import type { EngineType, MountContext, OtherPaths, Page } from '@coffer/sdk';
import { folderOf } from '../folder-of.ts';
import { records } from '../record-kinds.ts';
import { refuseFolder } from '../refuse-folder.ts';
import { isPaged, scanBelow } from '../scan-below.ts';
import { notDenied } from '../scan-filter.ts';
import { scanResponse } from '../scan-response.ts';
import { entryRecords } from './entry-records.ts';
import type { Entry } from './entry-records.ts';
import { kv1Secrets } from './secret-tree.ts';
import { entryResponse, scannedResponse } from '../responses.ts';

/** KV version 1: values as they are, the last one only. */
export interface Kv1 {
  readonly mount: MountContext;
}

/** Secrets may have fields of these names, with any values: so only lists read them as a page. */
const listFields = {
  after: field.any('For lists: return only names after this one.', { inQuery: true, usedBy: ['list', 'scan'] }),
  limit: field.any('For lists: maximum number of names to return.', { inQuery: true, usedBy: ['list', 'scan'] }),
};

/** @throws RequestError `bad-request` for what is no page */
function pageIn(sent: { readonly after?: unknown; readonly limit?: unknown }): Page {
  const { after, limit } = coerceFields(pageFields, {}, { after: sent.after, limit: sent.limit }, true).values;
  return pageOf({
    after: typeof after === 'string' ? after : undefined,
    limit: typeof limit === 'number' ? limit : undefined,
  });
}

/** Approval and MFA for writing a secret also cover deleting it. */
const writesOfDeletion: OtherPaths = ({ operation, captures: { path = '' } }) => {
  if (operation !== 'delete') return [];
  return (['create', 'update'] as const).map((write) => ({
    path,
    operation: write,
    onlyParameters: [],
    obeys: 'conditions',
  }));
};

const entryPath = definePath(':path*', {
  fields: { path: field.name('Location of the secret.'), ...listFields },
  help: {
    synopsis: 'Reads, writes, lists and deletes secrets.',
    description:
      'Accepts any fields; each write replaces all of them. `ttl` or `lease` sets the lease_duration returned to readers.',
  },
  otherPaths: writesOfDeletion,
  arbitraryFields: true,
  exists: (_: Kv1, { path }, { view }) => entryRecords.has(view, path),
  preview: ({ path }, { operation, data }) => {
    const after = operation === 'delete' ? {} : data;
    const fails = operation !== 'delete' && Object.keys(data).length === 0;
    return {
      action: operation === 'delete' ? 'remove' : 'write',
      name: path,
      readPath: path,
      sentKeys: Object.keys(after),
      effect: async (view) => ({ before: (await entryRecords.get(view, path)) ?? {}, after, fails }),
    };
  },
  read: {
    summary: 'Read a secret',
    response: entryResponse,
    handler: async ({ mount }: Kv1, { path }, { view }) => {
      const entry = await entryRecords.get(view, path);
      return entry && { data: entry, lease: { id: '', durationSeconds: hintOf(entry, mount), renewable: false } };
    },
  },
  update: {
    summary: 'Write a secret',
    onlyStores: true,
    effect: 'ordinary',
    response: returns.empty,
    handler: async ({ mount }: Kv1, { path }, { view, request }): Promise<undefined> => {
      refuseFolder(path);
      if (Object.keys(request.data).length === 0) throw badRequest('missing data fields');
      entryRecords.put(view, path, request.data);
      await mount.events.send(view, { type: 'kv-v1/write', path, dataPath: path, modified: true });
    },
  },
  delete: {
    summary: 'Delete a secret',
    removes: async (_: Kv1, { path }, { view }) =>
      (await entryRecords.has(view, path)) ? { secrets: [path] } : undefined,
    onlyStores: true,
    response: returns.empty,
    handler: async ({ mount }: Kv1, { path }, { view }): Promise<undefined> => {
      entryRecords.delete(view, path);
      await mount.events.send(view, { type: 'kv-v1/delete', path, modified: true });
    },
  },
  list: {
    summary: 'List the secrets at a path',
    response: returns.keys,
    handler: async (_: Kv1, { path, ...page }, { view }) =>
      listResponse(await entryRecords.list(view, folderOf(path), pageIn(page))),
  },
  scan: {
    summary: 'List the secrets below a path recursively',
    response: scannedResponse,
    handler: async (_: Kv1, { path, ...sent }, context) => {
      const [folder, page] = [folderOf(path), pageIn(sent)];
      const names = await scanBelow(context.view, entryRecords.key(folder), page, notDenied(context, folder));
      return scanResponse(names, isPaged(page));
    },
  },
});

const ttlField = field.signedDuration('Advisory lease duration for readers.');

/**
 * What readers are told: the entry's own `ttl` or `lease`, if it can be read as a duration; else the mount's default.
 */
function hintOf(entry: Entry, mount: MountContext): number {
  const name = ['ttl', 'lease'].find((candidate) => Object.hasOwn(entry, candidate));
  const hint = name === undefined ? undefined : entry[name];
  if (name !== undefined && (hint === null || hint === '')) return 0;
  if (typeof hint === 'string' || typeof hint === 'number' || isRawJson(hint)) {
    try {
      const seconds = coerce('ttl', ttlField, hint);
      if (typeof seconds === 'number') return seconds;
    } catch {
      // Any value may be written under these names: one that is no duration is no hint.
      return mount.system.defaultLeaseTtlSeconds();
    }
  }
  return mount.system.defaultLeaseTtlSeconds();
}

export const kv1Type: EngineType<Kv1> = {
  records,
  help: {
    synopsis: 'Key/value store, version 1.',
    description: 'Stores the latest value written to each path, without versions.',
  },
  paths: [entryPath],
  secrets: kv1Secrets,
  create: (mount) => ({ mount }),
};
