import { accountId } from '@coffer/kernel';
import type { SocketFile } from './listener-rules.ts';
import { optional } from './optional.ts';
import type { BlockReader } from './reader.ts';

/** `sun_path` of Linux, without its closing zero. A longer path would be cut. */
const PATH_BYTES_MAX = 107;

/** `address` and `socket_…` of a `listener "unix"`. @throws ConfigError */
export function readSocketFile(reader: BlockReader): SocketFile {
  const reject = (name: string, text: string): Error => reader.error(reader.position(name), `${name}: ${text}`);
  const path = reader.text('address') || '/run/vault.sock';
  if (Buffer.byteLength(path) > PATH_BYTES_MAX)
    throw reject('address', `expected a socket path of at most ${String(PATH_BYTES_MAX)} bytes`);
  const mode = reader.text('socket_mode') || undefined;
  if (mode !== undefined && !/^0?[0-7]{3}$/.test(mode))
    throw reject('socket_mode', 'expected an octal mode, such as "660"');
  const owner = (kind: 'user' | 'group'): number | undefined => {
    const name = reader.text(`socket_${kind}`);
    if (!name) return undefined;
    const id = accountId(kind, name);
    if (id === undefined) throw reject(`socket_${kind}`, `there is no ${kind} "${name}" on this machine`);
    return id;
  };
  return {
    path,
    ...optional('mode', mode === undefined ? undefined : Number.parseInt(mode, 8)),
    ...optional('uid', owner('user')),
    ...optional('gid', owner('group')),
  };
}
