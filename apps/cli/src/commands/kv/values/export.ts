import { appendFileSync, chmodSync, fstatSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import type { Unread } from '@coffer/import';
import { TARGETS, exportValues, githubMasks, variableText } from '@coffer/secret-files';
import type { Target, Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError } from '../../../command-error.ts';
import { UsageError } from '../../../flags.ts';
import { unreadLines } from '../../../output/unread-lines.ts';
import { checkVariables } from '../../../run/protected-variables.ts';
import { variableRules } from '../../../run/run-options.ts';
import { exportedValues } from './exported-values.ts';
import { IsMount } from './mount-file.ts';

const OWNER_ONLY = 0o600;

function targetOf({ flags, print }: CommandContext): Target {
  const name = flags.text('target')?.toLowerCase() ?? print.format;
  const target = TARGETS.find((each) => each === name);
  if (target === undefined) throw new UsageError(`-target must name what will read the export: ${TARGETS.join(', ')}.`);
  if (flags.has('format') && print.format !== 'table' && print.format !== target)
    throw new UsageError(`-format=${print.format} conflicts with -target=${target}. Remove one.`);
  return target;
}

function githubEnvFile({ env, flags }: CommandContext): string {
  if (flags.has('output')) throw new UsageError('-target=github-actions writes to GITHUB_ENV. Remove -output.');
  if (!env.GITHUB_ENV)
    throw new UsageError('-target=github-actions runs in a workflow step, but GITHUB_ENV is not set.');
  const file = statSync(env.GITHUB_ENV, { bigint: true, throwIfNoEntry: false });
  const stdout = fstatSync(1, { bigint: true });
  if (file?.ino === stdout.ino && file.dev === stdout.dev)
    throw new UsageError('Do not redirect the output to GITHUB_ENV: the runner must read it to mask the values.');
  return env.GITHUB_ENV;
}

function writePrivateFile(file: string, text: string, mayReplace: boolean): void {
  if (statSync(file, { throwIfNoEntry: false })?.isFile()) {
    if (!mayReplace && !['', text].includes(readFileSync(file, 'utf8')))
      throw new UsageError(`Nothing was exported: ${file} has other contents. Replace them with -force.`);
    chmodSync(file, OWNER_ONLY);
  }
  writeFileSync(file, text, { mode: OWNER_ONLY });
}

/** Follows `-resolve-references` and `-allow-env`. @throws CommandError, UsageError */
async function readValues(context: CommandContext, target: Target): Promise<Values> {
  const exported = await exportedValues(context);
  if (target !== 'json' && target !== 'yaml') {
    const variables = exported.map((each) => ({ ...each, value: variableText(each.value) }));
    checkVariables(variables, variableRules(context));
  }
  return Object.fromEntries(exported.map(({ name, value }) => [name, value]));
}

/** Reads a whole mount if the only argument names one. @throws CommandError, UsageError */
async function readExport(
  context: CommandContext,
  target: Target,
): Promise<{ readonly values: Values; readonly unread: readonly Unread[] }> {
  try {
    return { values: await readValues(context, target), unread: [] };
  } catch (error) {
    if (!(error instanceof IsMount) || context.args.length > 1) throw error;
    return (await import('./export-mount.ts')).readMount(context, error.at, target);
  }
}

/** `kv export`. @returns the exit code */
export async function runExport(context: CommandContext): Promise<number> {
  const { flags, print } = context;
  const target = targetOf(context);
  const githubEnv = target === 'github-actions' ? githubEnvFile(context) : undefined;
  const { values, unread } = await readExport(context, target);
  const { text, errors, warnings } = exportValues(values, target);
  if (text === undefined)
    throw new CommandError(
      `Nothing was exported: -target=${target} cannot hold these keys. Choose another target, or other keys with -keys.\n\n` +
        errors.map((error) => `  * ${error}`).join('\n'),
      1,
    );
  for (const warning of warnings) print.error(`WARNING! ${warning}`);
  const file = flags.text('output') ?? '-';
  const incomplete = `These paths could not be read:\n\n${unreadLines(unread)}`;
  if (unread.length > 0 && file !== '-' && statSync(file, { throwIfNoEntry: false })?.size)
    throw new CommandError(`An incomplete export does not replace ${file}: give a new file. ${incomplete}`);
  if (githubEnv !== undefined) {
    // Commands and variables count only at the start of a line, and the step may have left one unfinished.
    print.text(`\n${githubMasks(values)}`);
    appendFileSync(githubEnv, `\n${text}`, { mode: OWNER_ONLY });
  } else if (file === '-') print.text(text);
  else writePrivateFile(file, text, flags.bool('force'));
  if (unread.length > 0) throw new CommandError(`The export is incomplete. ${incomplete}`);
  return 0;
}
