import { deleteAccessKey, removeStrayKeys, replaceOwnKey } from '@coffer/aws-client';
import type { BegunKey, UserKeys } from '@coffer/aws-client';
import { RetiredAccessKeys, defineRootRotation, keyDeletionGuard } from '@coffer/schedule';
import type { RotationContext } from '@coffer/schedule';
import { badRequest, claimRotation, defineIntent, definePath, defineTask } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { NO_CLIENT_CONFIG, clientConfig } from './client-config.ts';

/** Removes the key that a change made, if it was not stored. */
export const makingKey = defineIntent('access-key', {
  undo: (aws: AwsMount, begun: BegunKey, signal: AbortSignal) =>
    aws.keyChanges.take(async () => {
      const { view } = aws.mount;
      const config = (await clientConfig.get(view)) ?? NO_CLIENT_CONFIG;
      const inUse = [config, ...(await aws.fallbacks.list(config))].map(({ accessKey }) => accessKey);
      return removeStrayKeys(await aws.ownAccount(view), begun, inUse, signal);
    }),
});

/** Removes the former key of the mount, by the new one: AWS may take a while to know it. */
export const removingFormerKey = defineTask('former-key', {
  work: 'maintenance',
  run: async (aws: AwsMount, name: string, { signal }) => {
    const [id = '', username = ''] = name.split('/');
    await aws.mount.system.replicated?.();
    // An operator may have configured it again meanwhile.
    if ((await clientConfig.get(aws.mount.view))?.accessKey === id) return;
    await deleteAccessKey(await aws.ownAccount(aws.mount.view), username, id, signal);
  },
});

/** @returns the ID of the new key, which is stored before the next change of keys begins. @throws RequestError */
function rotateKey(aws: AwsMount, { outside }: RotationContext, warn?: (text: string) => void): Promise<string> {
  const { mount } = aws;
  const report = (text: string): void => {
    mount.log.warn(text);
    warn?.(text);
  };
  return outside(makingKey, (begin, signal) =>
    aws.keyChanges.take(async () => {
      await aws.fallbacks.restore();
      const formerId = (await clientConfig.get(mount.view))?.accessKey;
      if (!formerId) throw badRequest("can't update access_key because it's unset");
      const isReplaced: UserKeys['isReplaced'] = ({ AccessKeyId: id = '' }) =>
        mount.transact((view) => new RetiredAccessKeys(mount, view).isReplacedBy(id, formerId));
      const keys = { kept: formerId, isReplaced, guardDeletion: keyDeletionGuard(mount, clientConfig.key) };
      const { username, key } = await replaceOwnKey(await aws.ownAccount(mount.view), keys, begin, signal, report);
      await mount.transact(async (view) => {
        const config = await clientConfig.get(view);
        if (config?.accessKey !== formerId)
          throw badRequest('rotation canceled: access_key in config/client changed during the rotation');
        clientConfig.put(view, { ...config, ...key });
        await new RetiredAccessKeys(mount, view).add(config, key);
        await removingFormerKey.at(mount, view, `${formerId}/${username}`, mount.clock.nowMs());
      });
      return key.accessKey;
    }),
  );
}

export const rootRotation = defineRootRotation({
  key: clientConfig.key,
  configOf: async (view) => clientConfig.get(view),
  credential: 'access_key and secret_key',
  hasCredential: ({ accessKey, secretKey }) => accessKey !== '' && secretKey !== '',
  rotate: async (aws: AwsMount, context) => void (await rotateKey(aws, context)),
});

export const rotateRootPath = definePath('config/rotate-root', {
  fields: {},
  help: { synopsis: 'Rotates the access key of the mount. The new secret key is never returned.' },
  effect: 'irreversible',
  update: {
    summary: 'Rotate the access key',
    handler: async (aws: AwsMount, _fields, context): Promise<Response> => {
      await claimRotation(context, clientConfig.key);
      return { data: { access_key: await rotateKey(aws, context, context.warn) } };
    },
  },
});
