import { withRotationClaim } from '@coffer/sdk';
import type { AccountUse, MountContext } from '@coffer/sdk';
import { isRotationScheduled } from './root-rotation.ts';
import type { RootSchedule } from './root-rotation.ts';

/** For `AccountUse.ids`. A rotation deletes one key, so mounts with different keys of one user do not share it. */
export const accessKeyId = (accessKey: string): string => `aws ${accessKey}`;

/** How the configuration of an AWS mount uses its access key. */
export function accessKeyUse(
  path: string,
  config: (RootSchedule & { readonly accessKey: string }) | undefined,
): AccountUse | undefined {
  if (!config?.accessKey) return undefined;
  return { path, ids: [accessKeyId(config.accessKey)], isRotated: isRotationScheduled(config) };
}

/** `UserKeys.guardDeletion` for the rotation of the record at a storage key. */
export const keyDeletionGuard =
  (mount: MountContext, key: string) =>
  (accessKey: string, remove: () => Promise<void>): Promise<void> =>
    withRotationClaim(mount, { key, moreIds: [accessKeyId(accessKey)] }, remove);
