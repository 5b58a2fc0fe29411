import { replaceAccessKey } from '@coffer/aws-client';
import { defineTask } from '@coffer/sdk';
import type { RecordedIntent } from '@coffer/sdk';
import { makingKey } from './access-key.ts';
import type { Aws } from './aws.ts';
import { keysOfOtherUser } from './own-identity.ts';
import { retireKey, staticRoles } from './static-role.ts';

/** Gives a user who stays another key when its time has come. */
export const rotatingKey = defineTask('static-role', {
  work: 'rotation',
  async run(aws: Aws, name: string, { signal }): Promise<void> {
    const { mount } = aws;
    const role = await staticRoles.get(mount.view, name);
    if (!role) return;
    // The configuration may have changed to this user, and the rotation would then delete the mount's key.
    await keysOfOtherUser(aws, role.username, signal);
    let begun: RecordedIntent | undefined;
    const key = await replaceAccessKey(
      aws,
      role.username,
      role.key.accessKey,
      async (data) => void (begun = await makingKey.record(mount, data)),
      signal,
    );
    await mount.transact(async (view) => {
      const present = await staticRoles.get(view, name);
      // The role may have been deleted and created again for another user.
      if (present?.username !== role.username) return;
      await retireKey(view, present);
      const nextMs = mount.clock.nowMs() + present.periodSeconds * 1000;
      staticRoles.put(view, name, { ...present, key, nextMs });
      await rotatingKey.at(mount, view, name, nextMs);
      begun?.settle(view);
    });
  },
});
