import { existsSync } from 'node:fs';
import type { Import, ImportOptions, PartReport } from '@coffer/import';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, failure } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { cloudFlags, cloudImportCommands } from './import-cloud.ts';
import { confirm } from './import-confirm.ts';
import { sourceFlags, sourceOf } from './import-source.ts';
import { afterDryRun, afterImport, holdFlags, wantsCutOver } from './import-hold.ts';
import { patientClient, progressPrinter } from './import-progress.ts';
import { showChangedParts, showConflicts, showReport, showResults } from './import-report.ts';
import { showWarnings } from './import-warnings.ts';
import { withScratchServer } from './scratch-server.ts';

/** After so many things of a part, a line says how far it is. */
const TOLD_EACH = 1000;

const FAILED = 2;

async function open(context: CommandContext, source: string): Promise<Import> {
  const { openImport } = await import('@coffer/import');
  const { client, flags } = context;
  const show = progressPrinter(context);
  const options: ImportOptions = {
    overwrite: flags.bool('overwrite'),
    isDry: flags.bool('dry-run'),
    notify: (message) => show(message, true),
    listing: (count) => show(`${String(count)} keys listed`),
    reading: (part, count) => show(`${part}: ${String(count)} read`),
  };
  return openImport(await sourceOf(context, source), client, options);
}

/** Shows how far each part is. */
function progressOf(context: CommandContext, reports: readonly PartReport[]): (part: string, count: number) => void {
  const sizeOf = ({ comes, rejected = 0 }: PartReport): number =>
    Object.values(comes).reduce((sum, count) => sum + count, rejected);
  const sizes = new Map(reports.map((report) => [report.name, Math.max(sizeOf(report), report.changes?.delete ?? 0)]));
  const show = progressPrinter(context);
  return (part, count) =>
    show(`${part}: ${String(count)} of ${String(sizes.get(part) ?? count)}`, count % TOLD_EACH === 0);
}

async function takeOver(context: CommandContext, opened: Import): Promise<number> {
  const { flags, print } = context;
  const options = { cutsOver: wantsCutOver(context) };
  const reports = await Array.fromAsync(opened.survey());
  const isForPeople = print.format === 'table';
  if (isForPeople) showReport(context, reports);
  const hasConflicts = reports.some(({ conflicts }) => conflicts !== undefined);
  if (hasConflicts && !isForPeople) print.value({ parts: reports });
  opened.refuseEarly(options);
  const plugins = await opened.checkPlugins();
  showWarnings(print, plugins.warnings);
  const isDry = flags.bool('dry-run');
  if (!isDry) await confirm(context, 'import', '\nImport this?');
  const progress = progressOf(context, reports);
  const results = isDry
    ? await withScratchServer((scratch) => Array.fromAsync(opened.dryRun(scratch, progress, options)))
    : await Array.fromAsync(opened.run(progress, options));
  const { changedParts } = opened;
  const isIncomplete = changedParts.length > 0;
  if (isForPeople) showResults(context, results, opened.journalPath);
  else print.value({ parts: reports, results, ...(isIncomplete && { changed_during_import: changedParts }) });
  const rejected = results.some(({ failures }) => failures.length > 0);
  if (isDry) {
    const wouldSucceed = !rejected && (await afterDryRun(context, opened, plugins.fails));
    print.error('\nThis was a dry run: nothing was changed.');
    return wouldSucceed ? 0 : FAILED;
  }
  if (isIncomplete) {
    showChangedParts(context, changedParts);
    return FAILED;
  }
  return (await afterImport(context, opened.sourceId, rejected)) ? 0 : FAILED;
}

async function migrate(context: CommandContext): Promise<number> {
  const [source = ''] = context.args;
  if (source.trim() === '') throw new UsageError('a snapshot, a data directory or a server address is required');
  // By default, V8 lets the heap grow to four times what a large source needs before it collects the garbage.
  (await import('node:v8')).setFlagsFromString('--heap-growing-percent=30');
  const { ImportError, SourceError } = await import('@coffer/import');
  let opened: Import | undefined;
  try {
    const patient = { ...context, client: await patientClient(context, context.client) };
    opened = await open(patient, source);
    return await takeOver(patient, opened);
  } catch (error) {
    if (error instanceof ImportError) {
      if (error.conflicts.length > 0) showConflicts(context, error.conflicts);
      throw new CommandError(`Error importing: ${error.message}. Nothing was changed.`, FAILED);
    }
    if (error instanceof SourceError || (error instanceof Error && 'syscall' in error))
      throw new CommandError(`Error reading the source: ${error.message}`, FAILED);
    throw failure('Error importing', error, FAILED);
  } finally {
    await opened?.close();
  }
}

/** `plan` and `apply` import from cloud stores, unless a source has that name and no configuration is given. */
async function run(context: CommandContext): Promise<number> {
  const [word = ''] = context.args;
  const isSource = existsSync(word) && !context.flags.has('config') && !existsSync('import.hcl');
  const cloud = isSource ? undefined : cloudImportCommands.find(({ name }) => name === `operator import ${word}`);
  const otherFlags = cloud ? [{ name: 'dry-run' }, { name: 'details' }, ...holdFlags, ...sourceFlags] : cloudFlags;
  const misplaced = otherFlags.find(({ name }) => context.flags.has(name));
  if (misplaced) throw new UsageError(`-${misplaced.name} is ${cloud ? 'not' : 'only'} for "plan" and "apply"`);
  return cloud ? cloud.run(context) : migrate(context);
}

const importing: Command = {
  name: 'operator import',
  synopsis: 'Imports data from Vault or OpenBao',
  usage: '[options] SOURCE',
  help: 'Reports what can be imported from another server, asks for confirmation, and imports it. The imported mounts are staged, so a source that keeps running is not disturbed. SOURCE is a Raft snapshot or the data directory of a stopped node (prompts for its unseal keys), or the address of a running server with raw_storage_endpoint = true (prompts for its root token, unless VAULT_SOURCE_TOKEN is set).\n\n    $ vault operator import vault.snap\n\nRun it again with a newer snapshot of the same server to apply what was changed, deleted or revoked since. It refuses, with a list, if that would overwrite changes made in Coffer. An interrupted import resumes when it is run again. The exit code is 2 if anything is rejected or stays behind, or if a running source changed during the import.',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'dry-run',
      kind: 'bool',
      help: 'Import into a temporary server in memory, show the same report, exit with the same code, and change nothing.',
    },
    { name: 'yes', kind: 'bool', help: 'Do not ask for confirmation.' },
    {
      name: 'details',
      kind: 'bool',
      help: 'Also list the internal entries that are not needed, and all rejections and warnings.',
    },
    {
      name: 'overwrite',
      kind: 'bool',
      help: 'Make every imported object equal to the source, discarding changes made in Coffer except certificate revocations. Also accepts a source that is older than the last, or may be.',
    },
    ...holdFlags,
    ...sourceFlags,
    ...cloudFlags.map((flag) => ({ ...flag, hidden: true })),
  ],
  arguments: { min: 1, max: 1 },
  run,
};

/** Without flags before it, the word selects a subcommand. */
const asSubcommand = (command: Command): Command => ({
  ...command,
  run: (context) => run({ ...context, args: command.name.split(' ').slice(-1) }),
});

export const operatorImportCommands: readonly Command[] = [importing, ...cloudImportCommands.map(asSubcommand)];
