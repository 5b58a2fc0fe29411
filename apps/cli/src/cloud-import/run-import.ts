import { ConfigError } from '@coffer/config';
import { displayJson } from '@coffer/secret-files';
import { askHidden } from '../ask-hidden.ts';
import type { CommandContext } from '../command.ts';
import { withErrorPrefix } from '../command-error.ts';
import { rejectUnsupportedFlags } from '../commands/kv/values/read-secret.ts';
import { confirm } from '../commands/operator/import-confirm.ts';
import { patientClient, progressPrinter } from '../commands/operator/import-progress.ts';
import { UsageError } from '../flags.ts';
import { fromEnvironment } from '../http-flags.ts';
import { titledTable } from '../output/table.ts';
import { ImportPlan } from './import-plan.ts';
import type { PlanOptions, SecretReport } from './import-plan.ts';
import { readConfig } from './read-config.ts';

const isProblem = ({ status }: SecretReport): boolean => status === 'conflict' || status === 'failed';

/** Remote text, with nothing that a terminal or a CI runner would act on. */
const escaped = (text = ''): string => displayJson(text).slice(1, -1).replaceAll('\\"', '"');

function reportOf({ secrets, errors, missing }: ImportPlan) {
  const groups = [...Map.groupBy(secrets, ({ status }) => status)];
  return {
    missing: [...new Set([...missing.values()].flat().map(({ kind, path }) => `${kind} ${path}`))],
    secrets,
    counts: Object.fromEntries(groups.map(([status, { length }]) => [status, length])),
    errors,
  };
}

function textOf(title: string, plan: ImportPlan, secrets = plan.secrets): string {
  const { missing, counts, errors } = reportOf(plan);
  const rows = secrets.map(({ status, source, name, path, reason }) =>
    [status, source, name, path, reason].map(escaped),
  );
  const totals = Object.entries(counts).map(([status, count]) => `${String(count)} ${status}`);
  const lines = [
    ...secrets.flatMap(({ path, warnings = [] }) => warnings.map((warning) => `WARNING! ${path}: ${warning}`)),
    ...missing.map((what) => `Missing: ${what}`),
    ...errors.map((error) => `Error: ${error}`),
    `${title}: ${totals.join(', ') || 'no secrets'}`,
  ];
  const table = rows.length > 0 ? `${titledTable(['Status', 'Source', 'Name', 'Path', 'Reason'], rows)}\n\n` : '';
  return table + lines.map(escaped).join('\n');
}

function progressOf(context: CommandContext): PlanOptions['progress'] {
  const level = (context.flags.text('log-level') ?? fromEnvironment(context.env, 'LOG_LEVEL') ?? 'info').toLowerCase();
  if (['warn', 'error'].includes(level)) return () => undefined;
  if (['trace', 'debug', 'info'].includes(level)) return progressPrinter(context);
  throw new UsageError('-log-level must be trace, debug, info, warn or error.');
}

/** `operator import plan` and `apply`. @returns the exit code */
export async function runImport(context: CommandContext, mode: 'plan' | 'apply'): Promise<number> {
  const { flags, print } = context;
  rejectUnsupportedFlags(context);
  const client = await patientClient(context, context.client);
  const plan = new ImportPlan({
    client,
    overwrite: flags.bool('overwrite'),
    progress: progressOf(context),
    askHidden: (question) => askHidden(context, question),
  });
  try {
    await withErrorPrefix('Error checking a destination', plan.read(readConfig(flags.text('config') ?? 'import.hcl')));
  } catch (error) {
    throw error instanceof ConfigError ? new UsageError(error.message) : error;
  }
  const isTable = print.format === 'table';
  if (isTable) print.line(textOf('Plan', plan));
  const { missing } = reportOf(plan);
  if (plan.pending.length > 0 && missing.length > 0 && !flags.bool('auto-create')) {
    if (mode === 'plan') print.value(reportOf(plan));
    const advice = mode === 'plan' ? '"apply" needs -auto-create' : 'Run it again with -auto-create';
    throw new UsageError(`Nothing was changed. ${advice} to create ${missing.join(', ')}.`);
  }
  if (mode === 'apply' && plan.pending.length > 0) {
    if (!flags.bool('auto-approve'))
      await confirm(context, 'import', '\nImport this?', isTable ? undefined : textOf('Plan', plan));
    await plan.apply();
    if (isTable) print.line(`\n${textOf('Result', plan, plan.secrets.filter(isProblem))}`);
  } else if (isTable) print.line('Nothing was changed.');
  print.value(reportOf(plan));
  return plan.errors.length > 0 || plan.secrets.some(isProblem) ? 2 : 0;
}
