import { assert } from '@coffer/kernel';
import type { RotatableSecrets } from '@coffer/sdk';
import { readVersion } from './data.path.ts';
import { configOf, versionOf } from './records.ts';
import type { Author } from './records.ts';
import { secretOfEvent, tellNewest } from './tell.ts';
import { writeVersion } from './write-version.ts';

/** No client writes a rotated value. */
const ROTATION: Author = { actor: 'rotation', client_id: '', operation: 'patch' };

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
    const nowMs = mount.clock.nowMs();
    // The caller has checked the deletion time, which may pass at any moment.
    const found = await readVersion(view, name, 0, 0);
    assert(found?.data !== undefined, 'a rotated secret has a current version');
    const config = await configOf({ mount }, view);
    const after = writeVersion(view, name, found.key, config, { ...found.data, ...values }, nowMs, ROTATION);
    await tellNewest({ mount }, view, 'data-patch', name, after);
    return after.currentVersion;
  },
};
