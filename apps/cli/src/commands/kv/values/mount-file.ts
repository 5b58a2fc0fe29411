/* The file of a whole KV mount, which `kv export` writes and `kv import` reads. */
import { findMount } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import { ImportError, displayJson, isObject } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { UsageError } from '../../../flags.ts';
import { isKvMount } from '../kv-mount.ts';
import type { KvPath } from '../kv-mount.ts';

export interface MountSecret {
  /** Of its current version. */
  readonly data: Values;
  readonly custom_metadata?: Values;
}

export interface MountFile {
  /** By their paths within the mount. */
  readonly secrets: Readonly<Record<string, MountSecret>>;
  /** The paths that the export could not read. */
  readonly unread?: readonly string[];
}

/** An argument names a mount, where one secret was expected. */
export class IsMount extends UsageError {
  readonly at: KvPath;

  constructor(at: KvPath) {
    super(`${at.mount} is a mount. Give the path of a secret in it.`);
    this.at = at;
  }
}

/** @throws UsageError for one of these flags, or for another engine's mount, where a read could issue credentials */
export async function checkWholeMount(context: CommandContext, at: KvPath, flags: readonly string[]): Promise<void> {
  const stray = flags.find((name) => context.flags.has(name));
  if (stray)
    throw new UsageError(`-${stray} does not apply to a whole mount. Give the path of a secret in ${at.mount}.`);
  if (!isKvMount(await findMount(context.probe, withoutSlashes(at.mount))))
    throw new UsageError(`${at.mount} is no KV mount.`);
}

/** A path with such a segment would be resolved, and could lead out of the mount. */
const isPlainPath = (path: string): boolean => path.split('/').every((segment) => !['', '.', '..'].includes(segment));

/** @throws ImportError unless the values are those of an export of a mount */
export function asMountFile({ secrets, unread = [], ...others }: Values): MountFile {
  if (!isObject(secrets) || !Array.isArray(unread) || Object.keys(others).length > 0)
    throw new ImportError(
      'A mount takes only the file of "kv export MOUNT". For other files, give the path of a secret.',
    );
  for (const [path, secret] of Object.entries(secrets)) {
    const name = `secrets[${displayJson(path)}]`;
    if (!isPlainPath(path)) throw new ImportError(`${name}: the path has an empty, "." or ".." segment.`);
    const { data, custom_metadata: metadata = {}, ...unknown } = isObject(secret) ? secret : {};
    if (!isObject(data) || !isObject(metadata) || Object.keys(unknown).length > 0)
      throw new ImportError(`${name}: expected the object "data", and optionally "custom_metadata".`);
  }
  return { secrets: secrets as MountFile['secrets'], unread: unread.map(String) };
}
