import { existsSync, statSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { ApiClient } from '@coffer/api-client';
import type { Import, PartReport, PartResult, Staying } from '@coffer/import';
import { decodeText } from '@coffer/kernel';
import { askHidden } from '../../ask-hidden.ts';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, failure } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { readText } from '../../key-values.ts';
import { titledTable } from '../../output/table.ts';

/** After so many things of a part, a line says how far it is. */
const TOLD_EACH = 1000;
/** Refusals that are shown of each part. */
const SHOWN_MAX = 20;

const CODE = { cancelled: 1, failed: 2 } as const;

/** An unseal key as Vault shows it: in base64 or in hex. */
function keyFrom(text: string): Uint8Array {
  const plain = text.trim();
  return Buffer.from(plain, /^([0-9a-f]{2}){32,}$/i.test(plain) ? 'hex' : 'base64');
}

/** From a file with one on each line, or from the terminal. */
function keysOf(context: CommandContext): (number: number, needed: number) => Promise<Uint8Array> {
  const file = context.flags.text('keys-file');
  if (file === undefined)
    return async (number, needed) =>
      keyFrom(await askHidden(context, `Unseal Key ${String(number)} of ${String(needed)} (will be hidden): `));
  const lines = (file === '-' ? context.readInput() : readText(file, decodeText))
    .split('\n')
    .filter((line) => line.trim());
  return (number, needed) => {
    const line = lines[number - 1];
    if (line !== undefined) return Promise.resolve(keyFrom(line));
    throw new CommandError(`${file} has ${String(lines.length)} unseal keys, and ${String(needed)} are needed`, 1);
  };
}

async function open(context: CommandContext, source: string): Promise<Import> {
  const { openImport } = await import('@coffer/import');
  const { client } = context;
  if (!/^https?:\/\//.test(source)) return openImport({ file: source, share: keysOf(context) }, client);
  const token =
    context.env.VAULT_SOURCE_TOKEN ?? (await askHidden(context, `Root token of ${source} (will be hidden): `));
  const settings = { ...client.settings, address: source, token, namespace: undefined, wrapTtl: undefined };
  return openImport({ server: new ApiClient(settings) }, client);
}

const rowsOf = (reports: readonly PartReport[], which: 'stays' | 'unneeded'): readonly (readonly string[])[] =>
  reports.flatMap(({ name, [which]: all }) =>
    all.map(({ what, count, why }: Staying) => [name, what, String(count), why]),
  );

function showReport({ print, flags }: CommandContext, reports: readonly PartReport[]): void {
  const comes = reports.flatMap(({ name, comes: all, cameAt }) =>
    Object.entries(all).map(([what, count]) => [
      name,
      what,
      String(count),
      cameAt === undefined ? 'new' : `came along at ${cameAt}: left as it is`,
    ]),
  );
  const stays = rowsOf(reports, 'stays');
  const unneeded = rowsOf(reports, 'unneeded');
  const show = (title: string, rows: readonly (readonly string[])[], last: string): void =>
    print.line(`\n${title}:\n\n${titledTable(['Part', 'What', 'Count', last], rows)}`);
  if (comes.length === 0) print.line('Nothing comes along.');
  else show('Comes along', comes, 'Note');
  if (stays.length === 0) print.line('\nNothing stays behind.');
  else show('Stays behind', stays, 'Why');
  if (unneeded.length === 0) return;
  if (flags.bool('details')) show('Not needed here', unneeded, 'Why');
  else
    print.line(
      `\nBesides, there are ${String(unneeded.length)} kinds of entries that nobody needs here: -details shows them.`,
    );
}

/** @throws CommandError where the answer is not yes */
async function confirm({ flags }: CommandContext): Promise<void> {
  if (flags.bool('yes')) return;
  if (flags.bool('non-interactive') || !process.stdin.isTTY)
    throw new CommandError('Nothing was changed. Run it again with -yes to take this over.', CODE.cancelled);
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await terminal.question('\nTake this over? Type "yes": ').finally(() => terminal.close());
  if (answer.trim() !== 'yes') throw new CommandError('Nothing was changed.', CODE.cancelled);
}

function showResult({ print }: CommandContext, results: readonly (PartResult & { readonly name: string })[]): number {
  const rows = results
    .map(({ name, made, there, failures }) => [name, ...[made, there, failures.length].map(String)])
    .filter(([, ...counts]) => counts.some((count) => count !== '0'));
  if (rows.length > 0) print.line(`\n${titledTable(['Part', 'New', 'There already', 'Refused'], rows)}`);
  else print.line('\nThere was nothing left to take over.');
  const refused = results.filter(({ failures }) => failures.length > 0);
  for (const { name, failures } of refused) {
    print.error(`\nRefused of ${name}:`);
    for (const { path, reason } of failures.slice(0, SHOWN_MAX)) print.error(`  ${path}: ${reason}`);
    if (failures.length > SHOWN_MAX) print.error(`  and ${String(failures.length - SHOWN_MAX)} more`);
  }
  if (refused.length === 0) return 0;
  print.error('\nRun it again once this is mended: what is there already stays as it is.');
  return CODE.failed;
}

async function resultsOf(
  opened: Import,
  told: (part: string, count: number) => void,
): Promise<readonly (PartResult & { readonly name: string })[]> {
  const results: (PartResult & { readonly name: string })[] = [];
  for await (const result of opened.run(told)) results.push(result);
  return results;
}

async function takeOver(context: CommandContext, opened: Import): Promise<number> {
  const { flags, print } = context;
  const reports: PartReport[] = [];
  for await (const report of opened.survey()) reports.push(report);
  const isForPeople = print.format === 'table';
  if (isForPeople) showReport(context, reports);
  if (flags.bool('dry-run')) {
    if (!isForPeople) print.value({ parts: reports });
    return 0;
  }
  await confirm(context);
  const told = (part: string, count: number): void => {
    if (count % TOLD_EACH === 0) print.error(`${part}: ${String(count)} so far`);
  };
  const results = await resultsOf(opened, told);
  if (isForPeople) return showResult(context, results);
  print.value({ parts: reports, results });
  return results.some(({ failures }) => failures.length > 0) ? CODE.failed : 0;
}

async function run(context: CommandContext): Promise<number> {
  const [source = ''] = context.args;
  if (source.trim() === '') throw new UsageError('the name of a snapshot, or the address of a server, is required');
  if (existsSync(source) && statSync(source).isDirectory()) {
    const expected = 'expected a Raft snapshot, or the address of a running server with raw_storage_endpoint = true';
    throw new UsageError(`${source} is a folder: ${expected}`);
  }
  const { SourceError } = await import('@coffer/import');
  let opened: Import | undefined;
  try {
    opened = await open(context, source);
    return await takeOver(context, opened);
  } catch (error) {
    if (error instanceof SourceError || (error instanceof Error && 'syscall' in error))
      throw new CommandError(`Error reading the source: ${error.message}`, CODE.failed);
    throw failure('Error taking over', error, CODE.failed);
  } finally {
    await opened?.close();
  }
}

const importing: Command = {
  name: 'operator import',
  synopsis: 'Takes over the data of a Vault or OpenBao',
  usage: '[options] SOURCE',
  help: 'Shows what comes along from another server and what does not, asks, and takes it over. SOURCE is a Raft snapshot, for which the unseal keys are asked, or the address of a running server with raw_storage_endpoint = true, for which a root token is asked (or taken from VAULT_SOURCE_TOKEN).\n\n    $ vault operator import vault.snap\n\nWhat is here already is never changed. It can be stopped and run again.',
  http: true,
  output: 'format',
  flags: [
    { name: 'dry-run', kind: 'bool', help: 'Show the report, and change nothing.' },
    { name: 'yes', kind: 'bool', help: 'Do not ask: for scripts.' },
    { name: 'details', kind: 'bool', help: 'Show in the report also what nobody needs here.' },
    {
      name: 'keys-file',
      kind: 'text',
      value: 'string',
      help: 'File with the unseal keys of the snapshot, one on each line; "-" is standard input.',
    },
  ],
  arguments: { min: 1, max: 1 },
  run,
};

export const operatorImportCommands: readonly Command[] = [importing];
