import type { ApiResponse } from '@coffer/api-client';
import type { Command, CommandContext } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { UsageError } from '../../flags.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';

/** Versions of Vault know entities and tokens by one of their two names, or by both. */
type Counts = Usage['total'];

type Usage = Data<'GET sys/internal/counters/activity'>;

/** As Vault takes times here: RFC 3339, a day, a month, or seconds since 1970. */
const DAY = /^\d{4}-\d\d(-\d\d)?$/;
const TIME = /^(\d+|\d{4}-\d\d-\d\dT.+)$/;

/** @throws UsageError */
function timeOf({ flags }: CommandContext, name: string): Readonly<Record<string, string>> {
  const text = flags.text(name);
  if (text === undefined) return {};
  const isDay = DAY.test(text);
  if (isDay ? Number.isNaN(Date.parse(text)) : !TIME.test(text))
    throw new UsageError(
      `invalid value ${JSON.stringify(text)} for flag -${name}: expected a month (2026-12), a day, an RFC 3339 time, or a Unix timestamp`,
    );
  return { [name.replace('-', '_')]: isDay ? new Date(text).toISOString() : text };
}

const cells = (counts: Counts): readonly string[] =>
  [
    counts.entity_clients ?? counts.distinct_entities ?? 0,
    counts.non_entity_clients ?? counts.non_entity_tokens ?? 0,
    counts.clients,
  ].map(String);

/** The root comes first, what is deleted last. */
const rank = (path: string): string => (path === '' ? '0' : path.startsWith('deleted namespace') ? '2' : '1') + path;

/** With an empty line before the total. */
function usageTable({ by_namespace: namespaces, total }: Usage): string {
  const rows = [...namespaces]
    .sort(({ namespace_path: a }, { namespace_path: b }) => (rank(a) < rank(b) ? -1 : 1))
    .map(({ namespace_path: path, counts }) => [path || '[root]', ...cells(counts)]);
  const titles = ['Namespace path', 'Distinct entities', 'Non-Entity tokens', 'Active clients'];
  const lines = titledTable(titles, [...rows, ['Total', ...cells(total)]]).split('\n');
  return [...lines.slice(0, -1), '', ...lines.slice(-1)].join('\n');
}

function show({ print }: CommandContext, answer: ApiResponse): number {
  if (print.format !== 'table') return print.secret(answer);
  const usage = answer.data as Usage;
  print.line(`Period start: ${usage.start_time}\nPeriod end: ${usage.end_time}\n`);
  print.line(usageTable(usage));
  return 0;
}

const usage: Command = {
  name: 'operator usage',
  synopsis: 'Lists historical client counts',
  usage: '[options]',
  help: 'List the client counts for the default reporting period.\n\n    $ vault operator usage\n\nList the client counts for a specific time period.\n\n    $ vault operator usage -start-time=2020-10 -end-time=2020-11',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'start-time',
      kind: 'text',
      value: 'time',
      help: "Start of the period. The default is the server's reporting period, usually one year before the end.",
    },
    { name: 'end-time', kind: 'text', value: 'time', help: 'End of the period. The default is now.' },
  ],
  arguments: { min: 0, max: 0 },
  async run(context) {
    const query = { ...timeOf(context, 'start-time'), ...timeOf(context, 'end-time') };
    const request = { method: 'GET', path: 'sys/internal/counters/activity', query } as const;
    const answer = await withErrorPrefix('Error retrieving client counts', context.client.send(request));
    if (answer?.data) return show(context, answer);
    context.print.error('No data is available for the given time range.');
    return 0;
  },
};

export const operatorUsageCommands: readonly Command[] = [usage];
