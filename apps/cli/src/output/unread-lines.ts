import type { Unread } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';

/** A line for each path that an export could not read, with the reason. */
export const unreadLines = (unread: readonly Unread[]): string =>
  unread.map(({ path, reason }) => `  * ${visibleLine(`${path}: ${reason}`)}`).join('\n');
