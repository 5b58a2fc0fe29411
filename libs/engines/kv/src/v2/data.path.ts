import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { ReadableView, RequestContext, Response } from '@coffer/sdk';
import { authorOf, deletedNow } from './author.ts';
import { checkAndSet } from './check-and-set.ts';
import type { Kv2 } from './kv2.ts';
import { mergePatch } from './merge-patch.ts';
import { NO_CONFIG, configRecord, isGone, keyRecords, newKey, versionData, versionOf } from './records.ts';
import type { KeyRecord, Kv2Config, VersionData } from './records.ts';
import { tellNewest } from './tell.ts';
import { getData } from './version-store.ts';
import { inNewestForm, writeVersion } from './write-version.ts';

export const configOf = ({ mount }: Kv2, view: ReadableView): MaybePromise<Kv2Config> =>
  whenReady(configRecord.get(view), (config) => config ?? firstConfig(mount.options()));

/** Until somebody writes them, the settings are those of the mount's options. */
const firstConfig = (options: Readonly<Record<string, string>>): Kv2Config =>
  options.cas_required === 'true' ? { ...NO_CONFIG, casRequired: true } : NO_CONFIG;

/** Writes need a path that names a key. @throws RequestError */
export function refuseFolder(path: string): void {
  if (path === '') throw badRequest('missing path');
  if (path.endsWith('/')) throw badRequest("cannot write to a path ending in '/'");
}

/**
 * A version, or the newest for 0 and below: its number, its key and its data; `data` is undefined where it may not be
 * shown.
 */
export function readVersion(
  view: ReadableView,
  path: string,
  version: number,
  nowMs: number,
): MaybePromise<
  { readonly key: KeyRecord; readonly version: number; readonly data: VersionData | undefined } | undefined
> {
  return whenReady(keyRecords.get(view, path), (key) => {
    if (!key) return undefined;
    const wanted = version <= 0 ? key.currentVersion : version;
    const record = versionOf(key, wanted);
    if (!record) return undefined;
    if (isGone(record, nowMs)) return { key, version: wanted, data: undefined };
    return whenReady(getData(view, path, record), (data) => {
      if (data === undefined) throw new RequestError('internal', 'the data of a version is missing');
      return { key, version: wanted, data };
    });
  });
}

function dataOf(data: unknown): VersionData {
  if (data === undefined) throw badRequest('no data provided');
  // an empty list is a map of nothing, as Go decodes it
  if (Array.isArray(data) && data.length === 0) return {};
  if (data !== null && (typeof data !== 'object' || Array.isArray(data))) {
    throw badRequest(
      'Field validation failed: error converting input for field "data": expected type \'map[string]interface {}\'',
    );
  }
  return data as VersionData;
}

/** The `data` member as it was sent: `null` is not the same as nothing. */
const sentData = (context: RequestContext): unknown =>
  Object.hasOwn(context.request.data, 'data') ? context.request.data.data : undefined;

export const dataPath = definePath('data/:path*', {
  fields: {
    path: field.name('Location of the secret.'),
    data: field.any('The contents of the secret, a map.', { secret: true }),
    options: field.map('Options of a write: `cas`, the version that must be the current one.'),
    version: field.int('The version to read; the newest if left out.', { default: 0, inQuery: true }),
  },
  help: {
    synopsis: 'Writes, patches, reads and deletes versions of a secret.',
    description:
      'Each write makes a version. With `cas` in `options`, a write succeeds only if that version is the current one (0: there is none yet).',
  },
  exists: (_: Kv2, { path }, { view }) => keyRecords.has(view, path),
  read: {
    summary: 'Read a version',
    handler: (_: Kv2, { path, version }, context): MaybePromise<Response | undefined> =>
      whenReady(readVersion(context.view, path, version, context.nowMs), (found) => {
        if (!found) return undefined;
        const metadata = versionData(found.key, found.version);
        if (found.data === undefined) return { status: 404, data: { data: null, metadata } };
        context.validUntil(versionOf(found.key, found.version)?.deletedMs || Number.POSITIVE_INFINITY);
        return { data: { data: found.data, metadata } };
      }),
  },
  update: {
    summary: 'Write a new version',
    onlyStores: true,
    handler: (engine: Kv2, { path, options }, context): MaybePromise<Response> => {
      const { view, nowMs } = context;
      refuseFolder(path);
      const data = dataOf(sentData(context));
      return whenReady(configOf(engine, view), (config) =>
        whenReady(keyRecords.get(view, path), (key): MaybePromise<Response> => {
          checkAndSet(options, config, key);
          const author = authorOf(context, key ? 'update' : 'create');
          return whenReady(inNewestForm(engine.mount, view, key ?? newKey(nowMs)), (before) => {
            const after = writeVersion(view, path, before, config, data, nowMs, author);
            const answer = { data: versionData(after, after.currentVersion) };
            return whenReady(tellNewest(engine, view, 'data-write', path, after), () => answer);
          });
        }),
      );
    },
  },
  patch: {
    summary: 'Merge into the newest version (RFC 7396)',
    onlyStores: true,
    handler: async (engine: Kv2, { path, options }, context): Promise<Response> => {
      const { view, nowMs } = context;
      refuseFolder(path);
      const patch = dataOf(sentData(context));
      const key = await keyRecords.get(view, path);
      if (!key) throw new RequestError('not-found');
      const config = await configOf(engine, view);
      checkAndSet(options, config, key);
      const found = await readVersion(view, path, 0, nowMs);
      if (!found) throw new RequestError('not-found');
      if (found.data === undefined) return { status: 404, data: versionData(found.key, found.version) };
      const merged = mergePatch(found.data, patch) as VersionData;
      const before = await inNewestForm(engine.mount, view, key);
      const after = writeVersion(view, path, before, config, merged, nowMs, authorOf(context, 'patch'));
      await tellNewest(engine, view, 'data-patch', path, after);
      return { data: versionData(after, after.currentVersion) };
    },
  },
  delete: {
    summary: 'Delete the newest version; it can be undeleted',
    onlyStores: true,
    handler: async (engine: Kv2, { path }, context): Promise<undefined> => {
      const { view, nowMs } = context;
      const key = await keyRecords.get(view, path);
      const record = key && versionOf(key, key.currentVersion);
      if (!key || !record || isGone(record, nowMs)) return;
      const versions = key.versions.map((each) => (each === record ? deletedNow(record, context) : each));
      keyRecords.put(view, path, { ...key, versions });
      await tellNewest(engine, view, 'data-delete', path, key);
    },
  },
});
