import { parseIsoTime } from '@coffer/kernel';
import { badRequest, definePath, field } from '@coffer/sdk';
import { checkCustomMetadata } from './custom-metadata.ts';
import { refuseFolder } from '../refuse-folder.ts';
import type { Kv2 } from './kv2.ts';
import { keyRecords } from './records.ts';
import type { VersionData, VersionRecord } from './records.ts';
import { putData } from './version-store.ts';

interface SentVersion extends VersionRecord {
  readonly data: VersionData | undefined;
}

/** RFC 3339, or '' for none. @throws RequestError */
function timeMs(value: unknown, name: string): number {
  const time = value === '' || value === undefined || value === null ? 0 : parseIsoTime(String(value));
  if (time === undefined) throw badRequest(`${name}: expected a time as in RFC 3339`);
  return time;
}

/** @throws RequestError naming the version and what was expected */
function versionOf(name: string, value: unknown): SentVersion {
  const number = Number(name);
  const isMap = (each: unknown): each is Readonly<Record<string, unknown>> =>
    typeof each === 'object' && each !== null && !Array.isArray(each);
  if (!Number.isSafeInteger(number) || number < 1 || !isMap(value))
    throw badRequest(`versions: expected a map for each whole number, and "${name}" has none`);
  const destroyed = value.destroyed === true;
  const { data } = value;
  if (destroyed ? data !== undefined : data !== null && !isMap(data))
    throw badRequest(`versions: expected data of version ${name}, unless it is destroyed`);
  return {
    version: number,
    createdMs: timeMs(value.created_time, `versions: created_time of ${name}`),
    deletedMs: timeMs(value.deletion_time, `versions: deletion_time of ${name}`),
    destroyed,
    data: data as VersionData | undefined,
  };
}

/**
 * A whole secret of another server, with the numbers and times of its versions. `coffer operator import` writes here.
 */
export const importPath = definePath('import/:path*', {
  fields: {
    path: field.name('Location of the secret.'),
    versions: field.any('By number: `created_time`, `deletion_time`, `destroyed` and `data`.', { secret: true }),
    created_time: field.time('When the secret was made.', { default: 0 }),
    updated_time: field.time('When it was changed last.', { default: 0 }),
    current_version: field.int('The number of its newest version.', { default: 0 }),
    oldest_version: field.int('The number of its oldest version; 0 until versions have fallen off.', { default: 0 }),
    max_versions: field.int('How many versions it keeps.', { default: 0 }),
    cas_required: field.bool('Whether every write must name the current version.', { default: false }),
    delete_version_after: field.signedDuration('How long new versions live; below 0: for ever.', { default: 0 }),
    custom_metadata: field.any('Texts beside the secret, a map.'),
    metadata_cas_required: field.bool('Whether every write of metadata must name its version.', { default: false }),
    current_metadata_version: field.int('The version of its metadata.', { default: 0 }),
  },
  help: {
    synopsis: 'Takes over a secret of another server, with all its versions.',
    description: 'A secret that is there is never changed.',
  },
  sudo: true,
  update: {
    summary: 'Take over a secret',
    handler: async (_: Kv2, sent, { view }): Promise<undefined> => {
      refuseFolder(sent.path);
      if (await keyRecords.has(view, sent.path)) throw badRequest(`there is a secret at ${sent.path} already`);
      const named = Object.entries(sent.versions ?? {}).map(([name, value]) => versionOf(name, value));
      // "1" and "01" are one version: the last counts.
      const once = new Map(named.map((each) => [each.version, each]));
      const versions = [...once.values()].sort((left, right) => left.version - right.version);
      const newest = versions.at(-1)?.version ?? 0;
      if (newest !== sent.current_version)
        throw badRequest(`current_version: expected ${String(newest)}, the newest of the versions`);
      for (const { version, data, destroyed } of versions)
        if (!destroyed) putData(view, sent.path, version, JSON.stringify(data ?? null));
      const custom = sent.custom_metadata ? checkCustomMetadata(sent.custom_metadata) : {};
      keyRecords.put(view, sent.path, {
        createdMs: sent.created_time,
        updatedMs: sent.updated_time,
        currentVersion: sent.current_version,
        oldestVersion: sent.oldest_version,
        maxVersions: sent.max_versions,
        casRequired: sent.cas_required,
        metadataCasRequired: sent.metadata_cas_required,
        deleteVersionAfterSeconds: sent.delete_version_after,
        customMetadata: Object.keys(custom).length === 0 ? null : custom,
        metadataVersion: sent.current_metadata_version,
        isPacked: false,
        versions: versions.map(({ version, createdMs, deletedMs, destroyed }) => ({
          version,
          createdMs,
          deletedMs,
          destroyed,
        })),
      });
    },
  },
});
