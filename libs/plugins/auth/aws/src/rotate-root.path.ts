import { removeStrayKeys } from '@coffer/aws-client';
import type { BegunKey } from '@coffer/aws-client';
import { defineKeyRotation } from '@coffer/schedule/aws';
import { defineIntent } from '@coffer/sdk';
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

export const { rotateRootPath, rootRotation, removingFormerKey } = defineKeyRotation({
  configs: clientConfig,
  makingKey,
  iamOf: (aws: AwsMount) => aws.ownAccount(aws.mount.view),
  missingKeyError: "can't update access_key because it's unset",
});
