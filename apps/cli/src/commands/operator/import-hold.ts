import { ApiError } from '@coffer/api-client';
import type { PartReport } from '@coffer/import';
import { visibleLine, wasExternalType } from '@coffer/kernel';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import type { FlagSpec } from '../../flags.ts';
import { NEVER_HELD } from '../../held-requests.ts';
import { titledTable } from '../../output/table.ts';
import { confirm } from './import-confirm.ts';
import type { Data } from '@coffer/api-types';
import { effectLines, showWarnings, warnIfUnaudited } from './import-warnings.ts';

type HeldMount = HoldStatus['mounts'][number];

type HoldStatus = Data<'GET sys/import-hold'>;

/** The flags of `operator import` that choose whether the copy is held. */
export const holdFlags: readonly FlagSpec[] = [
  {
    name: 'hold',
    kind: 'bool',
    help: 'Stage the imported mounts: they revoke no leases and rotate no credentials until "operator import cut-over". The default, except for a first import with -yes.',
  },
  { name: 'cut-over', kind: 'bool', help: 'Stage the mounts, then cut over if nothing was rejected.' },
];

/** @returns undefined for a server that predates the hold */
async function readStatus({ client }: CommandContext): Promise<HoldStatus | undefined> {
  try {
    return (await client.send({ method: 'GET', path: 'sys/import-hold' }))?.data as HoldStatus | undefined;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  }
}

const unsupported = (): CommandError =>
  new CommandError('The server cannot stage an import: upgrade all its nodes to this version first.');

/**
 * Whether the mounts of this import are to be held. Scripts written before the hold existed pass `-yes` and never cut
 * over, so that flag alone imports without a hold, unless an earlier import of the source is on hold.
 *
 * @throws CommandError if the server cannot stage an import
 */
export async function wantsHold(
  context: CommandContext,
  sourceId: string,
  reports: readonly PartReport[] = [],
): Promise<boolean> {
  const { flags, print } = context;
  if (flags.bool('hold') && flags.bool('cut-over')) throw new UsageError('-hold and -cut-over exclude each other');
  const status = await readStatus(context);
  if (status && Object.hasOwn(status.cut_overs, sourceId) && flags.bool('hold'))
    print.error(
      'WARNING! After the cut-over, -hold applies to new mounts only. Objects in others take effect at once.',
    );
  if (status?.mounts.some(({ source }) => source === sourceId)) return true;
  if (status && Object.hasOwn(status.cut_overs, sourceId)) return flags.bool('hold') || !flags.bool('yes');
  const isChosen = flags.bool('hold') || flags.bool('cut-over');
  if (isChosen && !status) throw unsupported();
  const { addsCloudMount } = await import('@coffer/import');
  if (isChosen || (status && (!flags.bool('yes') || addsCloudMount(reports)))) return true;
  if (flags.bool('dry-run')) return false;
  print.error(
    'WARNING! This import takes effect at once: Coffer will revoke the imported leases when they expire, and ' +
      'rotate the imported passwords. Use -hold for a rehearsal, or -cut-over for the final import.',
  );
  for (const line of effectLines(reports)) print.error(line);
  return false;
}

/** Prints and returns the warnings that a cut-over would give. */
async function warnInAdvance(
  { client, print }: CommandContext,
  source: string | undefined,
): Promise<readonly string[]> {
  try {
    const response = await client.send({
      method: 'GET',
      path: 'sys/import-check',
      query: source ? { source } : {},
      headers: NEVER_HELD,
    });
    const { problems } = response?.data as Data<'GET sys/import-check'>;
    showWarnings(print, problems);
    return problems;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    print.error(`WARNING! Could not check the plugins, and what stays behind (status ${String(error.status)}).`);
    return [];
  }
}

/** @param shown warnings that are not printed again */
async function cutOver(
  { client, print }: CommandContext,
  source: string | undefined,
  force = false,
  shown: readonly string[] = [],
): Promise<readonly HeldMount[]> {
  const body = { source, ...(force && { force }) };
  const sent = client.send({ method: 'POST', path: 'sys/import-cut-over', body, reportsWarnings: true });
  const response = await withErrorPrefix('Error cutting over', sent);
  showWarnings(print, response?.warnings?.filter((warning) => !shown.includes(warning)) ?? []);
  return (response?.data?.mounts ?? []) as readonly HeldMount[];
}

const cutOverText = ({ length }: readonly HeldMount[]): string =>
  `Success! Cut over: Coffer now manages the leases and credentials of ${String(length)} imported mounts.`;

/** Cuts over if `-cut-over` asks for it, or says what is left to do. Writes to standard error only. */
export async function afterImport(
  context: CommandContext,
  sourceId: string,
  { hold, rejected }: { readonly hold: boolean; readonly rejected: boolean },
): Promise<void> {
  const { flags, print, program } = context;
  if (!hold || flags.bool('cut-over')) await warnIfUnaudited(context);
  const status = await readStatus(context);
  // Mounts that follow after the cut-over are always imported on hold.
  const isLate = status !== undefined && Object.hasOwn(status.cut_overs, sourceId);
  if (isLate ? !status.mounts.some(({ source }) => source === sourceId) : !hold) return;
  const hasNewType = status?.mounts.some(({ source, type }) => source === sourceId && wasExternalType('secret', type));
  const cutsOver = flags.bool('cut-over') || (!hold && !hasNewType);
  if (cutsOver && !rejected) return print.error(`\n${cutOverText(await cutOver(context, sourceId))}`);
  print.error(
    `\n${cutsOver ? 'Did not cut over, because objects were rejected. ' : ''}The imported mounts are ` +
      'staged: they revoke no leases, rotate no passwords and issue no dynamic credentials. Once the source ' +
      `server is stopped, run: ${program} operator import cut-over`,
  );
}

async function requireStatus(context: CommandContext): Promise<HoldStatus> {
  const status = await withErrorPrefix('Error reading the status of the import', readStatus(context));
  if (!status) throw unsupported();
  return status;
}

const mountTable = (mounts: readonly HeldMount[]): string =>
  titledTable(
    ['Path', 'Type', 'Source'],
    mounts.map(({ path, type, source }) => [path, type, source]),
  );

function showLeftBehind({ print, program }: CommandContext, status: HoldStatus): void {
  for (const source of status.left_behind_unknown ?? [])
    print.line(`It is unknown what stayed behind in ${source}. Another import records it: try -dry-run first.`);
  for (const [source, items] of Map.groupBy(status.left_behind ?? [], (item) => item.source)) {
    print.line(`\nStays behind in ${source}:\n`);
    for (const { component, what, count, why, remedy } of items) {
      print.line(visibleLine(`  ${component}: ${what} (${String(count)}): ${why}`));
      if (remedy) print.line(visibleLine(`    Remedy: ${remedy}`));
    }
    print.line(`\nTo stop reporting one: ${program} write sys/import-left-behind/${source} accept="COMPONENT"`);
  }
}

const statusCommand: Command = {
  name: 'operator import status',
  synopsis: 'Shows which imported mounts are staged',
  usage: '[options]',
  help: 'Lists the imported mounts that are staged, the sources that were cut over, what stays behind in them, and imports that are unfinished or have rejected objects.\n\n    $ vault operator import status',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 0 },
  async run(context) {
    const { print } = context;
    const status = await requireStatus(context);
    if (print.format !== 'table') return print.value(status) ? 0 : 1;
    if (status.mounts.length === 0) print.line('No mounts are staged.');
    else print.line(`Staged until the cut-over:\n\n${mountTable(status.mounts)}`);
    for (const [source, time] of Object.entries(status.cut_overs)) print.line(`Cut over from ${source} at ${time}.`);
    for (const source of status.unfinished ?? [])
      print.line(
        `The last import from ${source} is running or was interrupted, or has failed, or the source changed during it. Run it to its end before the cut-over.`,
      );
    for (const [source, parts] of Object.entries(status.rejected ?? {}))
      print.line(
        visibleLine(
          `The last import from ${source} has rejected objects in: ${parts.join(', ')}. Fix the causes and run it again.`,
        ),
      );
    showLeftBehind(context, status);
    return 0;
  },
};

const cutOverCommand: Command = {
  name: 'operator import cut-over',
  synopsis: 'Makes Coffer take over the staged mounts of an import',
  usage: '[options] [SOURCE_ID]',
  help: 'Makes Coffer responsible for the imported leases and credentials: it revokes expired leases, rotates passwords and issues dynamic credentials. Stop or seal the source server first. It warns of what stays behind, and of plugins that do not start. This cannot be undone, and afterwards only what stayed behind can be imported. SOURCE_ID selects one source, if several are staged.\n\n    $ vault operator import cut-over',
  http: true,
  output: 'format',
  flags: [
    { name: 'yes', kind: 'bool', help: 'Do not ask for confirmation.' },
    {
      name: 'force',
      kind: 'bool',
      help: 'Cut over even if the last import did not reach its end, or rejected objects.',
    },
  ],
  arguments: { min: 0, max: 1 },
  async run(context) {
    const { args, print } = context;
    const [source] = args;
    const status = await requireStatus(context);
    const held = status.mounts.filter((mount) => source === undefined || mount.source === source);
    if (held.length === 0 && source !== undefined && !Object.hasOwn(status.cut_overs, source))
      throw new CommandError(`No mounts of ${source} are staged. "operator import status" lists the sources.`);
    const notice = `${mountTable(held)}\n\nThese mounts will revoke leases and rotate passwords. Stop the source first.`;
    // With -yes, the response of the cut-over has the warnings.
    const shown = held.length > 0 && context.flags.bool('yes') ? [] : await warnInAdvance(context, source);
    if (held.length > 0) {
      await warnIfUnaudited(context);
      await confirm(context, 'cut over', 'Cut over?', notice);
    }
    const mounts = held.length > 0 ? await cutOver(context, source, context.flags.bool('force'), shown) : [];
    if (print.format !== 'table') return print.value({ mounts }) ? 0 : 1;
    print.line(held.length > 0 ? cutOverText(mounts) : 'No mounts are staged.');
    return 0;
  },
};

export const importHoldCommands: readonly Command[] = [cutOverCommand, statusCommand];
