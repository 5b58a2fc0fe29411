import { isDeepStrictEqual } from 'node:util';
import { visibleLine } from '@coffer/kernel';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError, unlessNotFound, withErrorPrefix } from '../../../command-error.ts';
import { NEVER_HELD } from '../../../held-requests.ts';
import { kvApiPath } from '../kv-mount.ts';
import type { KvPath } from '../kv-mount.ts';
import { inspectSecret } from './inspect-secret.ts';
import type { MountFile } from './mount-file.ts';
import { updateSecrets } from './update-secret.ts';
import type { Update } from './update-secret.ts';

/** Merges keys into a secret's custom metadata, unless it has them. @throws ApiError, ConnectionError */
async function mergeMetadata({ client }: CommandContext, at: KvPath, incoming: Values): Promise<void> {
  const request = { path: kvApiPath(at, 'metadata'), headers: NEVER_HELD };
  const stored = await unlessNotFound(client.send({ ...request, method: 'GET' }));
  const before = (stored?.data?.custom_metadata ?? {}) as Values;
  const merged = { ...before, ...incoming };
  if (!isDeepStrictEqual(before, merged))
    await client.send({ ...request, method: 'PUT', body: { custom_metadata: merged } });
}

/** Merges each secret of the file into the mount. Other secrets stay as they are. @returns the exit code */
export async function importMount(context: CommandContext, mount: KvPath, file: MountFile): Promise<number> {
  const { flags, print } = context;
  const secrets = Object.entries(file.secrets).map(([name, secret]) => ({
    at: { ...mount, path: mount.mount + name },
    ...secret,
  }));
  const described = secrets.filter(({ custom_metadata: metadata = {} }) => Object.keys(metadata).length > 0);
  if (mount.version === 1 && described.length > 0)
    print.error(
      `WARNING! KV version 1 has no custom metadata, so that of ${String(described.length)} secrets is lost.`,
    );

  // All are read first, so that a denied read writes nothing.
  const updates: Update[] = [];
  for (const { at, data } of secrets) {
    if (mount.version === 1 && Object.keys(data).length === 0)
      print.error(`WARNING! ${visibleLine(at.path)} has no keys, so KV version 1 cannot hold it.`);
    else updates.push({ stored: await inspectSecret(context, at, 'write'), incoming: data, createsEmpty: true });
  }
  const code = await updateSecrets(context, updates, true);
  if (mount.version === 2 && !flags.bool('dry-run'))
    for (const { at, custom_metadata: metadata = {} } of described)
      await withErrorPrefix(`Error writing the custom metadata of ${at.path}`, mergeMetadata(context, at, metadata));

  if (!file.unread?.length) return code;
  throw new CommandError('The file is incomplete: the paths in its list "unread" were not imported.');
}
