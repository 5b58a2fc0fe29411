import { defineTask } from '@coffer/sdk';
import type { MaybePromise } from '@coffer/kernel';
import type { MountContext, StorageView } from '@coffer/sdk';
import { keys, versionOf } from './key.ts';
import type { Key } from './key.ts';
import { mayRotate, newVersion, rotated } from './new-version.ts';
import type { Transit } from '../transit.ts';

/** Gives a key another version when its time has come. */
const rotatingKey = defineTask('key', {
  work: 'rotation',
  async run({ mount }: Transit, name: string): Promise<void> {
    const before = await keys.get(mount.view, name);
    if (!before || before.autoRotateSeconds === 0) return;
    const version = mayRotate(before)
      ? await newVersion(mount, (work, ...args) => mount.offLoop(work, ...args), before)
      : undefined;
    await mount.transact(async (view) => {
      const present = await keys.get(view, name);
      if (!present) return;
      const next = version && mayRotate(present) ? rotated(present, version) : present;
      if (next !== present) keys.put(view, name, next);
      await schedule(mount, view, name, next, mount.clock.nowMs());
    });
  },
});

/** The next time, or none any more. The age of the latest version counts, as in Vault: it may be due at once. */
export function schedule(
  mount: Pick<MountContext, 'tasks'>,
  view: StorageView,
  name: string,
  key: Key,
  nowMs: number,
): MaybePromise<void> {
  if (key.autoRotateSeconds === 0) return rotatingKey.cancel(mount, view, name);
  // One that may not rotate would be due without end.
  const sinceMs = mayRotate(key) ? Math.min(versionOf(key, key.latestVersion).createdMs, nowMs) : nowMs;
  return rotatingKey.at(mount, view, name, Math.max(nowMs, sinceMs + key.autoRotateSeconds * 1000));
}

export const rotation = { task: rotatingKey, schedule };
