import type { AccessKeyMetadata } from '@aws-sdk/client-iam';
import type { UserKeys } from '@coffer/aws-client';
import type { Aws } from './aws.ts';
import { retiredKeysOf } from './static-role.ts';
import type { StaticRole } from './static-role.ts';

/** IAM reports creation times in whole seconds, by its own clock. */
const EARLY_MS_MAX = 5000;
const LATE_MS_MAX = 5 * 60_000;

/** Whether the role's key came one period after this one. An imported role has no other record of its previous key. */
function isPredecessor(key: AccessKeyMetadata, all: readonly AccessKeyMetadata[], role: StaticRole): boolean {
  const current = all.find(({ AccessKeyId: id }) => id === role.key.accessKey);
  if (!current?.CreateDate || !key.CreateDate) return false;
  const lateMs = current.CreateDate.getTime() - key.CreateDate.getTime() - role.periodSeconds * 1000;
  return lateMs >= -EARLY_MS_MAX && lateMs <= LATE_MS_MAX;
}

/**
 * A role deletes the keys that it has served even while they are used, since that ends a leak.
 *
 * @param role left out for a new role
 */
export function roleKeys({ mount }: Aws, username: string, role?: StaticRole): UserKeys {
  return {
    kept: role?.key.accessKey ?? '',
    async isReplaced(key, all): Promise<boolean> {
      const retired = await retiredKeysOf(mount.view, username);
      if (retired.includes(key.AccessKeyId ?? '')) return true;
      return role !== undefined && retired.length === 0 && isPredecessor(key, all, role);
    },
  };
}
