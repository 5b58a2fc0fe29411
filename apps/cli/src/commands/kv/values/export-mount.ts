import { ExportReader, UNKNOWN } from '@coffer/import';
import type { Unread } from '@coffer/import';
import { inParallel, visibleLine } from '@coffer/kernel';
import { isObject } from '@coffer/secret-files';
import type { Target, Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { withErrorPrefix } from '../../../command-error.ts';
import { UsageError } from '../../../flags.ts';
import { concurrentReads } from '../../../run/environment-path.ts';
import { VARIABLE_FLAGS } from '../../run.ts';
import type { KvPath } from '../kv-mount.ts';
import { checkWholeMount } from './mount-file.ts';
import type { MountFile, MountSecret } from './mount-file.ts';

function secretIn(response: Values, version: KvPath['version']): MountSecret | undefined {
  if (version === 1) return { data: response };
  const { data, metadata } = response;
  if (!isObject(data) || !isObject(metadata)) return undefined;
  return { data, ...(isObject(metadata.custom_metadata) && { custom_metadata: metadata.custom_metadata }) };
}

async function readSecrets(context: CommandContext, reader: ExportReader, at: KvPath): Promise<MountFile['secrets']> {
  const [listed, stored] = at.version === 2 ? [`${at.mount}metadata/`, `${at.mount}data/`] : [at.mount, at.mount];
  const { names } = await reader.list(listed, true);
  const secrets: [string, MountSecret][] = [];
  const readOne = async (name: string): Promise<void> => {
    const response = await reader.read(stored + name);
    if (response === UNKNOWN) return;
    const secret = response && secretIn(response, at.version);
    if (secret) secrets.push([name, secret]);
    else if (response) reader.fail(stored + name, 'the response is not a KV secret');
    else context.print.error(`WARNING! ${visibleLine(at.mount + name)} has no current version, so it is left out.`);
  };
  await inParallel(names, readOne);
  return Object.fromEntries(secrets.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The current version of each readable secret. It opens no approval request. @throws CommandError, UsageError */
export async function readMount(
  context: CommandContext,
  at: KvPath,
  target: Target,
): Promise<{ readonly values: Values; readonly unread: readonly Unread[] }> {
  if (target !== 'json' && target !== 'yaml')
    throw new UsageError(`${at.mount} is a mount. Give the path of a secret in it, or -target=json for all of them.`);
  await checkWholeMount(context, at, ['keys', 'version', ...VARIABLE_FLAGS.map(({ name }) => name)]);
  const reader = new ExportReader(context.client, { readsMax: concurrentReads(context.client) });
  const secrets = await withErrorPrefix('Error: nothing was exported', readSecrets(context, reader, at));
  const { unread } = reader;
  const file = { secrets, ...(unread.length > 0 && { unread: unread.map(({ path }) => path) }) } satisfies MountFile;
  return { values: file, unread };
}
