import { optional } from './read-listener.ts';
import { BlockReader } from './reader.ts';
import type { ConfigNote } from './reader.ts';
import type { UserLockoutStanza } from './server-config.ts';

/** The auth methods that lock out, and the word for all of them. */
const TYPES = ['all', 'approle', 'ldap', 'okta', 'radius', 'userpass'];

/** The blocks `user_lockout "TYPE"` of a file, by type. Of two for one type the later counts. @throws ConfigError */
export function readUserLockout(
  file: string,
  top: BlockReader,
): { readonly byType: Readonly<Record<string, UserLockoutStanza>>; readonly notes: readonly ConfigNote[] } {
  const byType: Record<string, UserLockoutStanza> = {};
  const notes: ConfigNote[] = [];
  for (const block of top.typedBlocks('user_lockout')) {
    const type = block.type.toLowerCase();
    if (!TYPES.includes(type)) throw top.error(block.at, `user_lockout "${type}": expected one of ${TYPES.join(', ')}`);
    const reader = new BlockReader(file, block.body);
    byType[type] = {
      ...optional('disabled', reader.bool('disable_lockout')),
      ...optional('threshold', reader.int('lockout_threshold', { min: 0, max: Number.MAX_SAFE_INTEGER })),
      ...optional('durationSeconds', reader.duration('lockout_duration')),
      ...optional('counterResetSeconds', reader.duration('lockout_counter_reset')),
    };
    notes.push(...reader.rest());
  }
  return { byType, notes };
}
