import { removeStrayKeys } from '@coffer/aws-client';
import type { BegunKey } from '@coffer/aws-client';
import { defineIntent } from '@coffer/sdk';
import type { Aws } from './aws.ts';
import { NO_ROOT, root } from './root.ts';
import { retiredKeysOf, staticRoles } from './static-role.ts';

/** Removes the key that a change made, if it was not stored. */
export const makingKey = defineIntent('access-key', {
  resource: ({ username }) => username,
  undo: async (aws: Aws, begun: BegunKey, signal: AbortSignal) => {
    // In this order, a key that is retired in between is still found.
    const spared = [...(await storedKeys(aws)), ...(await retiredKeysOf(aws.mount.view, begun.username))];
    await removeStrayKeys(aws, begun, spared, signal);
  },
});

/** Ids of the keys that the mount uses or gives out. */
export async function storedKeys({ mount: { view }, fallbacks }: Aws): Promise<readonly string[]> {
  const config = (await root.get(view)) ?? NO_ROOT;
  const found = [config, ...(await fallbacks.list(config))].map(({ accessKey }) => accessKey);
  for (const name of await staticRoles.list(view)) found.push((await staticRoles.get(view, name))?.key.accessKey ?? '');
  return found;
}
