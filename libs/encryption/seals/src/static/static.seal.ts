import { statSync } from 'node:fs';
import type { SealOptions, SealType } from '@coffer/sdk';
import { readKey } from './read-key.ts';
import { StaticKeys } from './static-keys.ts';
import type { NamedKey } from './static-keys.ts';

/** A key that the operator brings, from a file, the environment or the stanza itself. */
export const staticKey: SealType = {
  type: 'static',
  read(options) {
    const current = keyOf(options, 'current');
    if (!current) throw options.refuse('current_key', 'current_key: expected a key of 32 bytes, such as "file:///…"');
    const previous = keyOf(options, 'previous');
    if (previous?.id === current.id)
      throw options.refuse('previous_key_id', 'previous_key_id: must differ from current_key_id');
    return () => Promise.resolve(new StaticKeys(previous ? [current, previous] : [current]));
  },
};

function keyOf(options: SealOptions, which: 'current' | 'previous'): NamedKey | undefined {
  const [idName, keyName] = [`${which}_key_id`, `${which}_key`];
  const [id, text] = [options.text(idName), options.text(keyName)];
  if (text === undefined && id === undefined) return undefined;
  if (text === undefined) throw options.refuse(keyName, `${keyName}: required when ${idName} is set`);
  if (id === undefined || id.includes('\0'))
    throw options.refuse(idName, `${idName}: expected a permanent identifier for this key`);
  if (!/^(file|env):\/\//.test(text))
    options.caution(`${keyName} is in the configuration file: prefer a separate file or an environment variable`);
  const key = readKey(text, (reason) => options.refuse(keyName, `${keyName}: ${reason}`));
  if (isOpenToAll(text)) options.caution(`${keyName}: the key file is world-readable`);
  return { id, key };
}

const OTHERS_READ = 0o004;

const isOpenToAll = (text: string): boolean =>
  text.startsWith('file://') && (statSync(text.slice('file://'.length)).mode & OTHERS_READ) !== 0;
