import { isRotationDue, makingKeyPair, namedPair, rotated } from '@coffer/signed-claims';
import { defineTask, trustedMs } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { configs } from './records.ts';

/** There is one task. */
export const KEYS = 'keys';

/** Gives the next pair of keys its turn. */
export const rotation = defineTask('rotation', {
  run: async (mount: MountContext): Promise<void> => {
    const seen = await configs.get(mount.view);
    if (!seen) return;
    const { algorithm } = seen.keys;
    const next = namedPair(await mount.offLoop(makingKeyPair, algorithm), algorithm, mount.random.uuid());
    await mount.transact(async (view) => {
      const config = await configs.get(view);
      const nowMs = mount.clock.nowMs();
      // Somebody may have changed the algorithm meanwhile: then there is another task.
      if (!config || config.keys.algorithm !== algorithm) return;
      // The task runs early after the clock was set back, and nothing else would schedule it again.
      if (!isRotationDue(config.keys, nowMs)) return rotation.at(mount, view, KEYS, config.keys.nextRotationMs);
      const keys = rotated(config.keys, next, nowMs, config.keys.verificationTtlSeconds, trustedMs(mount.clock));
      configs.put(view, { ...config, keys });
      await rotation.at(mount, view, KEYS, keys.nextRotationMs);
    });
  },
});
