import type { Stats } from 'node:fs';

const SET_GROUP_ID = 0o2000;
const WORLD_WRITABLE = 0o002;

/**
 * Whether a directory looks like a volume that Kubernetes prepared for `fsGroup`: owned by root, set-group-ID, and
 * shared with a group of this process. A pod cannot change its mode. Only in a pod may it be world-writable.
 */
export function isFsGroupVolume({ uid, gid, mode }: Pick<Stats, 'uid' | 'gid' | 'mode'>): boolean {
  if ((mode & WORLD_WRITABLE) !== 0 && !process.env.KUBERNETES_SERVICE_HOST) return false;
  return uid === 0 && (mode & SET_GROUP_ID) !== 0 && (process.getgroups?.().includes(gid) ?? false);
}
