import { replaceAccessKey } from '@coffer/aws-client';
import { accessKeyId } from '@coffer/schedule';
import { defineTask, withRotationClaim } from '@coffer/sdk';
import type { DefinedTask, RecordedIntent } from '@coffer/sdk';
import { makingKey } from './access-key.ts';
import type { Aws } from './aws.ts';
import { keysOfOtherUser, refuseOwnKey } from './own-identity.ts';
import { roleKeys } from './role-keys.ts';
import { retireKey, staticRoles } from './static-role.ts';
import type { StaticRole } from './static-role.ts';

/** Gives a user who stays another key when its time has come. */
export const rotatingKey: DefinedTask<Aws> = defineTask('static-role', {
  work: 'rotation',
  async run(aws: Aws, name: string, { signal }): Promise<void> {
    const role = await staticRoles.get(aws.mount.view, name);
    if (!role) return;
    // The configuration may have changed to this user, and the rotation would then delete the mount's key.
    await refuseOwnKey(aws, aws.mount.view, role);
    const ids = await keysOfOtherUser(aws, role.username, signal);
    const claim = { key: staticRoles.key(name), moreIds: ids.map(accessKeyId) };
    await withRotationClaim(aws.mount, claim, () => rotate(aws, name, role, signal));
  },
});

async function rotate(aws: Aws, name: string, role: StaticRole, signal: AbortSignal): Promise<void> {
  const { mount } = aws;
  let begun: RecordedIntent | undefined;
  const key = await replaceAccessKey(
    aws,
    role.username,
    roleKeys(aws, role.username, role),
    async (data) => void (begun = await makingKey.record(mount, data)),
    signal,
    (text) => mount.log.warn(text),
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
}
