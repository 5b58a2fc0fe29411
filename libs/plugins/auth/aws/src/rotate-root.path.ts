import { deleteAccessKey, removeStrayKeys, replaceOwnKey } from '@coffer/aws-client';
import type { BegunKey } from '@coffer/aws-client';
import { badRequest, defineIntent, definePath, defineTask } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { clientConfig } from './client-config.ts';

/** Removes the key that a change made, if it was not stored. */
export const makingKey = defineIntent('access-key', {
  undo: async (aws: AwsMount, begun: BegunKey, signal: AbortSignal) => {
    const { view } = aws.mount;
    const inUse = (await clientConfig.get(view))?.accessKey ?? '';
    return removeStrayKeys(await aws.ownAccount(view), begun, [inUse], signal);
  },
});

/** Removes the former key of the mount, by the new one: AWS may take a while to know it. */
export const removingFormerKey = defineTask('former-key', {
  run: async (aws: AwsMount, name: string, { signal }) => {
    const [id = '', username = ''] = name.split('/');
    // An operator may have configured it again meanwhile.
    if ((await clientConfig.get(aws.mount.view))?.accessKey === id) return;
    await deleteAccessKey(await aws.ownAccount(aws.mount.view), username, id, signal);
  },
});

export const rotateRootPath = definePath('config/rotate-root', {
  fields: {},
  help: { synopsis: 'Gives the mount another access key, whose secret nobody sees.' },
  update: {
    summary: 'Replace the access key',
    handler: async (aws: AwsMount, _fields, context): Promise<Response> => {
      const { view, nowMs } = context;
      const before = await clientConfig.get(view);
      if (!before?.accessKey) throw badRequest("can't update access_key because it's unset");
      const { username, key, formerId } = await context.outside(makingKey, async (begin, signal) =>
        replaceOwnKey(await aws.ownAccount(aws.mount.view), before.accessKey, begin, signal),
      );
      if (formerId !== before.accessKey)
        throw badRequest('config/client has got another access_key meanwhile, which stays');
      clientConfig.put(view, { ...before, ...key });
      await removingFormerKey.at(aws.mount, view, `${before.accessKey}/${username}`, nowMs);
      return { data: { access_key: key.accessKey } };
    },
  },
});
