import { ApiError } from '@coffer/api-client';
import type { Forecast, Import } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import type { FlagSpec } from '../../flags.ts';
import { NEVER_HELD } from '../../held-requests.ts';
import { titledTable } from '../../output/table.ts';
import { confirm } from './import-confirm.ts';
import type { Data } from '@coffer/api-types';
import { showWarnings } from './import-warnings.ts';

type HeldMount = HoldStatus['mounts'][number];

type HoldStatus = Data<'GET sys/import-hold'>;

/** The component of the import report. */
const AUDIT_DEVICES = 'audit devices';

/** The flags of `operator import` that decide how it ends. */
export const holdFlags: readonly FlagSpec[] = [
  {
    name: 'hold',
    kind: 'bool',
    help: 'Leave the imported mounts staged: they revoke no leases and rotate no credentials until "operator import cut-over". This is the default, and -hold=false is the same as -cut-over.',
  },
  { name: 'cut-over', kind: 'bool', help: 'Cut over if the import is complete. Stop the source first.' },
  { name: 'force', kind: 'bool', help: 'Succeed, and with -cut-over cut over, although objects stay behind.' },
];

/** @returns undefined for a server that predates the hold */
async function readStatus({ client }: CommandContext): Promise<HoldStatus | undefined> {
  try {
    return (await client.send({ method: 'GET', path: 'sys/import-hold' }))?.data as HoldStatus | undefined;
  } catch (error) {
    if (error instanceof ApiError && error.isMissing) return undefined;
    throw error;
  }
}

const unsupported = (): CommandError =>
  new CommandError('The server cannot stage an import: upgrade all its nodes to this version first.');

/** @throws UsageError */
export function wantsCutOver({ flags }: CommandContext): boolean {
  if (flags.bool('hold') && flags.bool('cut-over')) throw new UsageError('-hold and -cut-over exclude each other');
  return flags.bool('cut-over') || (flags.has('hold') && !flags.bool('hold'));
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

/** @param stagesMounts the import has yet to stage mounts, which the status then lacks */
function endOfImport(
  context: CommandContext,
  status: HoldStatus,
  sourceId: string,
  stagesMounts: boolean,
): { readonly isStaged: boolean; readonly cutsOver: boolean } {
  const isStaged = stagesMounts || status.mounts.some(({ source }) => source === sourceId);
  const awaitsCutOver = isStaged || !Object.hasOwn(status.cut_overs, sourceId);
  return { isStaged, cutsOver: wantsCutOver(context) && awaitsCutOver };
}

/** Audit devices are enabled between the import and the cut-over, which insists on them. @returns empty for none */
function missingComponents(leftBehind: Forecast['leftBehind'], staysStaged: boolean): string {
  const components = new Set(leftBehind.map(({ component }) => component));
  if (staysStaged) components.delete(AUDIT_DEVICES);
  return [...components].join(', ');
}

/**
 * Says why an import without rejections would fail at its end. Writes to standard error only.
 *
 * @returns whether `afterImport` would succeed
 */
export async function afterDryRun(
  context: CommandContext,
  { sourceId, forecast }: Pick<Import, 'sourceId' | 'forecast'>,
  pluginFails: boolean,
): Promise<boolean> {
  const { flags, print } = context;
  if (flags.bool('force')) return true;
  const { isStaged, cutsOver } = endOfImport(context, await requireStatus(context), sourceId, forecast.stagesMounts);
  const isCutOverRejected = cutsOver && pluginFails;
  if (isCutOverRejected) print.error('\nThe cut-over would be rejected, because a plugin does not start.');
  const components = missingComponents(forecast.leftBehind, isStaged && !cutsOver);
  if (components !== '')
    print.error(
      `\nThe import would be incomplete, because objects stay behind in: ${visibleLine(components)}. Follow the ` +
        'remedies in the report, or accept that with -force.',
    );
  return components === '' && !isCutOverRejected;
}

/**
 * Cuts over if that was asked for, or says what is left to do. Writes to standard error only.
 *
 * @returns false if something is missing in Coffer
 * @throws CommandError if the server rejects the cut-over
 */
export async function afterImport(context: CommandContext, sourceId: string, rejected: boolean): Promise<boolean> {
  const { flags, print, program } = context;
  const status = await requireStatus(context);
  const { isStaged, cutsOver } = endOfImport(context, status, sourceId, false);
  if (cutsOver && !rejected) {
    print.error(`\n${cutOverText(await cutOver(context, sourceId, flags.bool('force')))}`);
    return true;
  }
  if (isStaged)
    print.error(
      `\n${cutsOver ? 'Did not cut over, because objects were rejected. ' : ''}The imported mounts are ` +
        'staged: they revoke no leases, rotate no passwords and issue no dynamic credentials. Once the source ' +
        `server is stopped, run: ${program} operator import cut-over`,
    );
  if (rejected) return false;
  const left = (status.left_behind ?? []).filter(({ source }) => source === sourceId);
  const components = missingComponents(left, isStaged);
  if (components === '' || flags.bool('force')) return true;
  print.error(
    `\nThe import is incomplete, because objects stay behind in: ${visibleLine(components)}. Follow the remedies in ` +
      `the report and run it again, or accept each component: ${acceptCommand(program, sourceId)}`,
  );
  return false;
}

const acceptCommand = (program: string, source: string): string =>
  `${program} write sys/import-left-behind/${source} accept="COMPONENT"`;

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
    print.line(`\nTo accept one: ${acceptCommand(program, source)}`);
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
  help: 'Makes Coffer responsible for the imported leases and credentials: it revokes expired leases, rotates passwords and issues dynamic credentials. Stop or seal the source server first. It is rejected while objects stay behind that were not accepted, or a plugin does not start. This cannot be undone, and afterwards only what stayed behind can be imported. SOURCE_ID selects one source, if several are staged.\n\n    $ vault operator import cut-over',
  http: true,
  output: 'format',
  flags: [
    { name: 'yes', kind: 'bool', help: 'Do not ask for confirmation.' },
    {
      name: 'force',
      kind: 'bool',
      help: 'Cut over although the last import is incomplete, objects stay behind, or a plugin fails.',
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
    if (held.length > 0) await confirm(context, 'cut over', 'Cut over?', notice);
    const mounts = held.length > 0 ? await cutOver(context, source, context.flags.bool('force'), shown) : [];
    if (print.format !== 'table') return print.value({ mounts }) ? 0 : 1;
    print.line(held.length > 0 ? cutOverText(mounts) : 'No mounts are staged.');
    return 0;
  },
};

export const importHoldCommands: readonly Command[] = [cutOverCommand, statusCommand];
