import { assert } from '@coffer/kernel';
import type { JsonObject, RotatableSecrets, StorageView } from '@coffer/sdk';
import { readVersion } from './data.path.ts';
import { configOf, configRecord, firstConfig, versionOf } from './records.ts';
import type { Author, KeyRecord, Kv2Config } from './records.ts';
import { secretOfEvent, tellNewest } from './tell.ts';
import { writeVersion } from './write-version.ts';

/** No client writes a rotated value. */
const ROTATION: Author = { actor: 'rotation', client_id: '', operation: 'patch' };

async function writePatched(
  view: StorageView,
  name: string,
  values: JsonObject,
  config: Kv2Config,
  nowMs: number,
): Promise<KeyRecord> {
  // The caller has checked the deletion time, which may pass at any moment.
  const found = await readVersion(view, name, 0, 0);
  assert(found?.data !== undefined, 'a rotated secret has a current version');
  return writeVersion(view, name, found.key, config, { ...found.data, ...values }, nowMs, ROTATION);
}

/** A rotation merges in one transaction, so it overwrites no other change, and needs no `cas`. */
export const rotatable: RotatableSecrets = {
  nameOf: secretOfEvent,
  events: { rotated: 'kv-v2/rotate', failed: 'kv-v2/rotate-fail' },

  async current(view, name, nowMs) {
    const found = await readVersion(view, name, 0, nowMs);
    if (found?.data === undefined) return undefined;
    const { key, version, data } = found;
    return { version, createdMs: versionOf(key, version)?.createdMs ?? 0, data: data ?? {} };
  },

  async patch(mount, view, name, values) {
    const after = await writePatched(view, name, values, await configOf({ mount }, view), mount.clock.nowMs());
    await tellNewest({ mount }, view, 'data-patch', name, after);
    return after.currentVersion;
  },

  async patchRestored(view, name, values, { options, nowMs }) {
    const config = (await configRecord.get(view)) ?? firstConfig(options);
    return (await writePatched(view, name, values, config, nowMs)).currentVersion;
  },
};
