import { createHash } from 'node:crypto';
import type { ProtobufMessage } from '@coffer/protobuf';
import { readMessage } from '../source/message.ts';
import { SourceError } from '../source/source-error.ts';
import { parseEntry } from '../source/unpack.ts';
import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';

const timeText = (milliseconds: number): string => (milliseconds === 0 ? '' : new Date(milliseconds).toISOString());

/**
 * Version 2 keeps messages below the id of the mount: one of metadata for each secret, whose key is encrypted, but
 * stands in the message as well; and one for each version, below a salted hash.
 */
export const kv2Translate: MountTranslator['translate'] = async function* (all, mount) {
  const entries = all.within(`${mount.backend_aware_uuid ?? ''}/`);
  const base = apiPath(mount);
  const config = await entries.bytes('config');
  if (config) yield { what: 'settings', path: `${base}config`, body: configOf(readMessage(config)), seen: unlessSet };
  const salt = Buffer.from((await entries.bytes('salt')) ?? []).toString('utf8');
  for (const key of entries.keys('metadata/')) {
    const stored = await entries.bytes(key);
    if (!stored) continue;
    const metadata = readMessage(stored);
    const name = metadata.text(1);
    yield {
      what: 'secrets with all versions',
      path: `${base}import/${name}`,
      body: await secretOf(entries, salt, metadata),
      seen: { path: `${base}metadata/${name}` },
    };
  }
};

/** Without those that there are none of. */
const timesOf = (times: Readonly<Record<string, number>>): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(times).flatMap(([name, time]) => (time === 0 ? [] : [[name, timeText(time)]])));

const configOf = (config: ProtobufMessage): Readonly<Record<string, unknown>> => ({
  max_versions: config.number(1),
  cas_required: config.flag(2),
  delete_version_after: `${String(config.milliseconds(3) / 1000)}s`,
  metadata_cas_required: config.flag(400),
});

async function secretOf(
  entries: Entries,
  salt: string,
  metadata: ProtobufMessage,
): Promise<Readonly<Record<string, unknown>>> {
  const versions: Record<string, unknown> = {};
  for (const pair of metadata.messages(2)) {
    const number = pair.number(1);
    const version = pair.message(2);
    const destroyed = version?.flag(3) ?? false;
    versions[number] = {
      created_time: timeText(version?.milliseconds(1) ?? 0),
      deletion_time: timeText(version?.milliseconds(2) ?? 0),
      destroyed,
      ...(destroyed ? {} : { data: await dataOf(entries, salt, metadata.text(1), number) }),
    };
  }
  return {
    versions,
    ...timesOf({ created_time: metadata.milliseconds(5), updated_time: metadata.milliseconds(6) }),
    current_version: metadata.number(3),
    oldest_version: metadata.number(4),
    max_versions: metadata.number(7),
    cas_required: metadata.flag(8),
    delete_version_after: metadata.milliseconds(9) / 1000,
    custom_metadata: metadata.pairs(10),
    metadata_cas_required: metadata.flag(400),
    current_metadata_version: metadata.number(401),
  };
}

/** @throws SourceError `unreadable` where a version is not there */
async function dataOf(entries: Entries, salt: string, name: string, version: number): Promise<unknown> {
  const hash = createHash('sha256')
    .update(`${salt}${name}|${String(version)}`)
    .digest('hex');
  const stored = await entries.bytes(`versions/${hash.slice(0, 3)}/${hash.slice(3)}`);
  if (!stored) throw new SourceError('unreadable', `version ${String(version)} of the secret ${name} is missing`);
  return parseEntry(readMessage(stored).bytes(1));
}
