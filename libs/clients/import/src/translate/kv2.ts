import { createHash } from 'node:crypto';
import { readMessage } from '../source/message.ts';
import { parseEntry } from '../source/unpack.ts';
import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found, Step } from './found.ts';
import { configMessage, dataMessage, metadataMessage } from './kv2-messages.ts';
import type { KvAuthor, KvConfig, KvMetadata } from './kv2-messages.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';

type Body = Readonly<Record<string, unknown>>;

const timeText = (milliseconds: number): string => (milliseconds === 0 ? '' : new Date(milliseconds).toISOString());

/**
 * Version 2 keeps messages below the id of the mount: one of metadata for each secret, whose key is encrypted, but
 * stands in the message as well; and one for each version, below a salted hash.
 */
export const kv2Translate: MountTranslator['translate'] = async function* (all, mount) {
  const entries = all.within(`${mount.backend_aware_uuid ?? ''}/`);
  const base = apiPath(mount);
  const config = await entries.bytes('config');
  if (config)
    yield {
      what: 'settings',
      path: `${base}config`,
      body: configOf(readMessage(configMessage, config)),
      seen: unlessSet,
      remove: [],
    };
  const salt = Buffer.from((await entries.bytes('salt')) ?? []).toString('utf8');
  for (const key of entries.keys('metadata/')) {
    const stored = await entries.bytes(key);
    if (!stored) continue;
    yield* secretOf(entries, base, salt, readMessage(metadataMessage, stored));
  }
};

/** Without those that there are none of. */
const timesOf = (times: Readonly<Record<string, number>>): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(times).flatMap(([name, time]) => (time === 0 ? [] : [[name, timeText(time)]])));

const configOf = (config: KvConfig): Readonly<Record<string, unknown>> => ({
  max_versions: config.maxVersions,
  cas_required: config.casRequired,
  delete_version_after: `${String(config.deleteAfterMs / 1000)}s`,
  metadata_cas_required: config.metadataCasRequired,
});

/** A secret with more data than this is sent version by version, since a request has a limited size. */
const BYTES_PER_REQUEST = 1024 * 1024;

async function* secretOf(entries: Entries, base: string, salt: string, metadata: KvMetadata): AsyncGenerator<Found> {
  const name = metadata.name;
  const path = `${base}import/${name}`;
  const versions: Record<string, unknown> = {};
  let bytes = 0;
  for (const { number, version } of metadata.versions.toSorted((a, b) => a.number - b.number)) {
    const created = { created_time: timeText(version?.createdMs ?? 0) };
    const state = {
      ...created,
      deletion_time: timeText(version?.deletionMs ?? 0),
      created_by: authorOf(version?.createdBy),
      deleted_by: authorOf(version?.deletedBy),
    };
    const isDestroyed = version?.destroyed ?? false;
    const json = isDestroyed ? undefined : await dataOf(entries, salt, name, number);
    if (!json) {
      if (!isDestroyed) yield missingVersion(name, number);
      versions[number] = { ...state, destroyed: true };
      continue;
    }
    const data = parseEntry(json);
    bytes += json.length;
    if (bytes <= BYTES_PER_REQUEST) versions[number] = { ...state, data };
    else {
      versions[number] = { ...state, staged: true };
      const body = { stage: true, versions: { [number]: { ...created, data } } };
      // The secret's own step deletes the data of versions that are gone.
      const id = `${base}data/${name}?version=${String(number)}`;
      yield { what: 'versions of large secrets', id, ...overwriting(path, body), seen: 'twice', remove: [] };
    }
  }
  yield {
    what: 'secrets with all versions',
    ...overwriting(path, { versions, ...metadataOf(metadata) }),
    seen: { path: `${base}metadata/${name}` },
  };
}

const overwriting = (path: string, body: Body): Pick<Step, 'path' | 'body' | 'replace'> => ({
  path,
  body,
  replace: [{ path, body: { ...body, replace: true } }],
});

const missingVersion = (name: string, version: number): Found => ({
  left: `version ${String(version)} of the secret "${name}"`,
  category: 'versions of secrets',
  why: 'the source has no data for it, as happens while a secret is being deleted: it is imported as destroyed',
  remedy: 'Import a newer snapshot, or write the secret again.',
});

const authorOf = (author: KvAuthor | undefined): Body | undefined =>
  author && { actor: author.actor, operation: author.operation, client_id: author.clientId };

const metadataOf = (metadata: KvMetadata): Body => ({
  ...timesOf({ created_time: metadata.createdMs, updated_time: metadata.updatedMs }),
  last_updated_by: authorOf(metadata.updatedBy),
  current_version: metadata.currentVersion,
  oldest_version: metadata.oldestVersion,
  max_versions: metadata.maxVersions,
  cas_required: metadata.casRequired,
  delete_version_after: metadata.deleteAfterMs / 1000,
  custom_metadata: metadata.customMetadata,
  metadata_cas_required: metadata.metadataCasRequired,
  current_metadata_version: metadata.currentMetadataVersion,
});

/** The JSON of a version. */
async function dataOf(entries: Entries, salt: string, name: string, version: number): Promise<Uint8Array | undefined> {
  const hash = createHash('sha256')
    .update(`${salt}${name}|${String(version)}`)
    .digest('hex');
  const stored = await entries.bytes(`versions/${hash.slice(0, 3)}/${hash.slice(3)}`, { isReferenced: true });
  return stored && readMessage(dataMessage, stored).json;
}
