import { basename } from 'node:path';
import { foldName } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { titledTable } from '../../output/table.ts';
import { readPolicy } from '../../read-policy.ts';
import { hasPeriod } from '../usage-report.ts';
import { replayPolicy } from './policy-usage.ts';
import type { Data } from '@coffer/api-types';

type Change = Trial['changes'][number];

/** What the server tells: `sys/policies/trial/acl/NAME`. */
type Trial = Data<'POST sys/policies/trial/acl/{name}'>;

/** Says what would change if a file were the policy of its name. @returns the exit code */
export async function tryPolicyFile(context: CommandContext): Promise<number> {
  const { client, args, flags, print, readInput } = context;
  const [file = '', ...paths] = args;
  if (file === '-' && !flags.text('name'))
    throw new UsageError('A policy on standard input needs a name: use -name=NAME -');
  const name = foldName(flags.text('name') ?? basename(file).replace(/\.(hcl|json)$/, ''));
  const policy = await readPolicy(file, readInput);
  if (hasPeriod(context)) {
    if (paths.length > 0) throw new UsageError('Paths cannot be combined with -since, -until or -device');
    return replayPolicy(context, name, policy);
  }
  const answer = await withErrorPrefix(
    `Error testing policy named ${name}`,
    client.send({ method: 'POST', path: `sys/policies/trial/acl/${name}`, body: { policy, paths } }),
  );
  if (print.value(answer?.data ?? {})) return 0;
  const trial = answer?.data as unknown as Trial;
  for (const { line, text } of trial.warnings) print.line(`Warning: line ${String(line)}: ${text}`);
  const tokens = trial.complete
    ? `Tokens with the policy "${name}"`
    : `Tokens with the policy "${name}" (partial count)`;
  print.line(`${tokens}: ${String(trial.tokens)}`);
  print.line(trialText(trial));
  return 0;
}

/** The changes as a table, and what is unknown. */
export function trialText({ changes, holders, idle = [], complete, unknown }: Trial): string {
  const rows = [
    ...rowsOf('(this policy alone)', changes),
    ...holders.flatMap((holder) =>
      rowsOf(`${holder.client_name ?? holder.name} (${String(holder.tokens)})`, holder.changes),
    ),
    ...idle.flatMap((login) => rowsOf(`${login.name} (next login)`, login.changes)),
  ];
  const gaps = [...(complete ? [] : ['There are more tokens than were checked.']), ...unknown];
  const parts = [
    ...(rows.length > 0 ? [titledTable(['Who', 'Path', 'Gains', 'Loses'], rows)] : []),
    ...(gaps.length > 0 ? [['The preview is incomplete:', ...gaps].join('\n  ')] : []),
  ];
  return parts.length === 0 ? 'Nothing changes' : `\n${parts.join('\n\n')}`;
}

const sentencesOf = (conditions: Change['loosened'] = []): readonly string[] =>
  conditions.map(({ operations, description }) => `may ${operations.join(', ')} ${description}`);

const rowsOf = (who: string, changes: readonly Change[]): readonly (readonly string[])[] =>
  changes.flatMap(({ path, gained, lost, restrictions, loosened, tightened }) =>
    [
      ...(gained.length + lost.length > 0 ? [[gained.join(', ') || '-', lost.join(', ') || '-']] : []),
      ...sentencesOf(loosened).map((text) => [text, '-']),
      ...sentencesOf(tightened).map((text) => ['-', text]),
      ...(restrictions && !loosened && !tightened ? [['unknown: conditions change', 'unknown']] : []),
    ].map((cells) => [who, path, ...cells]),
  );
