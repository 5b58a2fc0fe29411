import { foldName, isPlainName } from '@coffer/kernel';

/**
 * Under which name policies are looked for that a group of an outside service gives: its name in small letters.
 *
 * @returns undefined for a name that gives nothing, since it only looks like another one
 */
export const groupKey = (name: string): string | undefined => (isPlainName(name) ? foldName(name) : undefined);
