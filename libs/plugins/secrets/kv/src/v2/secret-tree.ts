import { trackExpiry } from '@coffer/sdk';
import type { AskedRead, AskedRequest, ReadableView, SecretTree, SecretVersion, WholeSecret } from '@coffer/sdk';
import { admit } from './admit.ts';
import { configOf, isDeletedAt, keyRecords, newKey } from './records.ts';
import type { Author, KeyRecord, VersionRecord } from './records.ts';
import { rotatable } from './rotatable.ts';
import { deleteData, getData, putData } from './version-store.ts';

async function take(view: ReadableView, name: string): Promise<WholeSecret | undefined> {
  const key = await keyRecords.get(view, name);
  if (!key) return undefined;
  const { versions: records, customMetadata, isPacked: _, ...settings } = key;
  void _;
  const versions: SecretVersion[] = [];
  for (const record of records) {
    const { version, createdMs, deletedMs, destroyed, createdBy, deletedBy } = record;
    const data = destroyed ? undefined : await getData(view, name, record);
    versions.push({
      createdMs,
      deletedMs,
      destroyed,
      version,
      ...(createdBy ? { createdBy: { ...createdBy } } : {}),
      ...(deletedBy ? { deletedBy: { ...deletedBy } } : {}),
      ...(data === undefined ? {} : { data }),
    });
  }
  return { versions, customMetadata, settings };
}

function recordOf(
  { version, createdMs, deletedMs, destroyed, createdBy, deletedBy }: SecretVersion,
  nowMs: number,
): VersionRecord {
  return {
    version,
    createdMs: createdMs || nowMs,
    deletedMs,
    destroyed,
    // Of this type alone: no other says who wrote.
    ...(createdBy ? { createdBy: createdBy as unknown as Author } : {}),
    ...(deletedBy ? { deletedBy: deletedBy as unknown as Author } : {}),
  };
}

function reads(name: string, { versions }: WholeSecret, nowMs: number): readonly AskedRead[] {
  const kept = versions.filter(({ data }) => data !== undefined);
  const isDeleted = (version: SecretVersion): boolean => isDeletedAt(version, nowMs);
  const deleted = kept.filter(isDeleted).map(({ version }) => version);
  const older = kept.filter((version) => !isDeleted(version) && version !== versions.at(-1));
  return [
    { operation: 'read', path: `data/${name}`, data: {} },
    ...older.map(({ version }): AskedRead => ({
      operation: 'read',
      path: `data/${name}`,
      // As it stands in the query.
      data: { version: String(version) },
    })),
    ...(deleted.length === 0
      ? []
      : [{ operation: 'update' as const, path: `undelete/${name}`, data: { versions: deleted } }]),
  ];
}

function writes(name: string, { versions, customMetadata, settings }: WholeSecret): readonly AskedRequest[] {
  const { maxVersions, casRequired, metadataCasRequired, deleteVersionAfterSeconds } = (settings ??
    {}) as Partial<KeyRecord>;
  const metadata = {
    ...(customMetadata && { custom_metadata: customMetadata }),
    ...(maxVersions ? { max_versions: maxVersions } : {}),
    ...(casRequired && { cas_required: true }),
    ...(metadataCasRequired && { metadata_cas_required: true }),
    ...(deleteVersionAfterSeconds ? { delete_version_after: `${String(deleteVersionAfterSeconds)}s` } : {}),
  };
  return [
    { path: `data/${name}`, data: { data: versions.at(-1)?.data ?? null, options: {} } },
    ...(Object.keys(metadata).length > 0 ? [{ path: `metadata/${name}`, data: metadata }] : []),
  ];
}

/** Version 2: each name has a record of its own, and one for each version that does not lie in it. */
export const kv2Secrets: SecretTree = {
  prefix: keyRecords.prefix,
  listPath: (folder) => `metadata/${folder}`,
  readPaths: (name) => [`data/${name}`, `metadata/${name}`],
  reads,
  deletePath: (name) => `metadata/${name}`,
  events: { written: 'kv-v2/data-write', removed: 'kv-v2/metadata-delete' },
  expiryEvents: { expiring: 'kv-v2/expiring', expired: 'kv-v2/expired' },
  writes,
  casState: async (mount, view, name) => {
    const key = await keyRecords.get(view, name);
    if (!key) return undefined;
    const config = await configOf({ mount }, view);
    return {
      // The times tell a secret from a deleted one of the same name that had the same version numbers.
      revision: [key.createdMs, key.updatedMs, key.currentVersion, key.metadataVersion].join(),
      // An overwrite replaces both the data and the metadata.
      isRequired: [config, key].some((limits) => limits.casRequired || limits.metadataCasRequired),
    };
  },
  admit,
  rotatable,
  customMetadata: async (view, name) => {
    const key = await keyRecords.get(view, name);
    return key?.customMetadata ?? null;
  },
  take,
  put: (view, name, { versions, customMetadata, settings }, nowMs) => {
    const currentVersion = versions.at(-1)?.version ?? 0;
    // What `take` gave: other types have none.
    const own = settings as Omit<KeyRecord, 'versions' | 'customMetadata' | 'isPacked'> | undefined;
    keyRecords.put(view, name, {
      ...newKey(nowMs),
      currentVersion,
      ...own,
      customMetadata,
      versions: versions.map((version) => recordOf(version, nowMs)),
    });
    trackExpiry(view, name, undefined, customMetadata);
    for (const { version, data } of versions)
      if (data !== undefined) putData(view, name, version, JSON.stringify(data));
  },
  remove: async (view, name) => {
    const key = await keyRecords.get(view, name);
    if (!key) return;
    for (const record of key.versions) deleteData(view, name, record);
    keyRecords.delete(view, name);
    trackExpiry(view, name, key.customMetadata, undefined);
  },
};
