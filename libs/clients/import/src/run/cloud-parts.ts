/* A stored journal may have left `azure` and `gcp` mounts in the source, which may still be serving them. */
import { wasExternalType } from '@coffer/kernel';

/** @param name such as `team/: cloud/ (gcp)`, which is all that a stored journal may have */
export const isCloudPart = (name: string): boolean => wasExternalType('secret', / \((\w+)\)$/.exec(name)?.[1] ?? '');
