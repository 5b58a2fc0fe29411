import { JSON_FILES, TERRAFORM_FILES, readConfiguration, updateDirectory } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { DryClient } from '../../dry-run.ts';
import { UsageError } from '../../flags.ts';
import { unreadLines } from '../../output/unread-lines.ts';
import { concurrentReads } from '../../run/environment-path.ts';

/** The exit code of an export that has written all its files, but not all settings. */
const SETTINGS_LOST = 3;

const FORMATS = new Map([
  ['json', JSON_FILES],
  ['terraform', TERRAFORM_FILES],
]);

/** @throws CommandError in place of an error of the file system */
function inDirectory<T>(directory: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    throw new CommandError(`Error writing to ${directory}: ${error.message}`);
  }
}

/** `operator export`. @returns the exit code */
export async function runExport({ args, client, flags, print }: CommandContext): Promise<number> {
  const [directory = ''] = args;
  const format = FORMATS.get(flags.text('format')?.toLowerCase() ?? 'json');
  const ignored = flags.texts('ignore');
  if (!format) throw new UsageError('-format must be json or terraform.');
  if (directory === '') throw new UsageError('DIR is empty. Give "." for the current directory.');
  if (ignored.includes('')) throw new UsageError('-ignore: expected the beginning of a path');
  if (client instanceof DryClient) throw new UsageError('This command is not a single request.');

  const reading = readConfiguration(client, {
    ignored,
    hasHashes: format.hasHashes,
    readsMax: concurrentReads(client),
  });
  const { objects, unread, covers } = await withErrorPrefix('Error: nothing was exported', reading);
  const { files, unsupported, partial } = format.filesOf(objects);
  const { added, changed, deleted, blocked } = inDirectory(directory, () =>
    updateDirectory(directory, format, files, covers),
  );

  if (unsupported.length > 0) {
    const lines = unsupported.map((path) => `  * ${visibleLine(path)}`);
    print.line(
      `These objects have no import block. The provider has no resource for them, or none that is safe to import:\n\n${lines.join('\n')}\n`,
    );
  }
  if (partial.length > 0) {
    const lines = partial.map(({ path, lost }) => `  * ${visibleLine(`${path}: ${lost.join(', ')}`)}`);
    print.line(
      'The provider does not carry these settings. An apply may reset them, and another cluster would lack them. ' +
        `Set them after each apply that changes the object:\n\n${lines.join('\n')}\n`,
    );
  }
  const count = objects.length - unsupported.length - blocked.length;
  const ofAll = count === objects.length ? '' : ` of ${String(objects.length)}`;
  const inPart = partial.length === 0 ? '' : `, ${String(partial.length)} of them in part`;
  print.line(
    `Exported ${String(count)}${ofAll} objects to ${directory}${inPart}. ` +
      `Files added: ${String(added)}, changed: ${String(changed)}, deleted: ${String(deleted)}.`,
  );
  if (unread.length + blocked.length === 0) return partial.length === 0 ? 0 : SETTINGS_LOST;
  throw new CommandError(
    `The export is incomplete. The files of these paths were left as they were:\n\n` +
      `${unreadLines([...unread, ...blocked])}\n\nTo leave a path out on purpose, give -ignore=PATH.`,
  );
}
