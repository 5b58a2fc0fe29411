import { ApiError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { csvCell, visibleLine } from '@coffer/kernel';
import type { Command, CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { titledTable } from '../output/table.ts';
import { wantsCsv } from './access-review.ts';
import { timeOf } from './audit-search.ts';
import { TIMEOUT_MS_MIN } from './incident.ts';

type Report = Data<'POST sys/access/remove'>;

const LISTS = [
  ['access', 'Access'],
  ['services', 'Set up for services (removed only with -include-services)'],
  ['secrets', 'Secrets to replace'],
  ['remaining', 'Remaining'],
] as const;

const cellsOf = (row: Report['access'][number]): string[] => [
  row.type,
  row.namespace + row.name,
  row.status,
  row.detail,
];

function resultOf({ name, dry_run: isPreview, removed, self, fingerprint }: Report): string {
  const flags = `-yes -fingerprint=${fingerprint}${self ? ' -confirm-self, which ends your own token' : ''}`;
  if (isPreview) return `Nothing was changed. To remove ${name}, run it again with ${flags}`;
  if (removed) return `Success! Removed the access of ${name}. Check what is remaining or unknown.`;
  return `The removal of ${name} is unfinished. Fix the causes above, and run it again.`;
}

function textOf(report: Report): string {
  const sections = LISTS.map(([list, title]) => {
    const rows = report[list].map((row) => cellsOf(row).map((cell) => visibleLine(cell)));
    if (rows.length === 0) return `${title}: ${report.unknown.length > 0 ? 'none known' : 'none'}`;
    return `${title}:\n${titledTable(['Type', 'Name', 'Status', 'Detail'], rows)}`;
  });
  const unknown = report.unknown.map((text) => `\n  * ${visibleLine(text)}`).join('');
  return [...sections, ...(unknown ? [`Unknown:${unknown}`] : []), visibleLine(resultOf(report))].join('\n\n');
}

function csvOf(report: Report): string {
  const rows = [
    ['list', 'type', 'name', 'status', 'detail'],
    ['result', '', report.name, '', resultOf(report)],
    ...LISTS.flatMap(([list]) => report[list].map((row) => [list, ...cellsOf(row)])),
    ...report.unknown.map((text) => ['unknown', '', '', '', text]),
  ];
  return rows.map((cells) => `${cells.map((cell) => csvCell(cell)).join(',')}\r\n`).join('');
}

/** Under strict replication, a removal that no secondary confirms fails, but has taken effect on the primary. */
function unconfirmed(error: unknown): ApiResponse {
  if (!(error instanceof ApiError) || !error.body?.data?.fingerprint) throw error;
  const report = error.body.data as Report;
  return { data: { ...report, removed: false, unknown: [...error.errors, ...report.unknown] } };
}

/** @throws CommandError */
async function send({ client, flags, args: [name] }: CommandContext): Promise<Report> {
  const since = flags.text('since');
  const body = {
    name,
    dry_run: !flags.bool('yes'),
    fingerprint: flags.text('fingerprint'),
    include_services: flags.bool('include-services'),
    confirm_self: flags.bool('confirm-self'),
    start_time: since === undefined ? undefined : timeOf(since, 'since'),
  };
  const sent = client.send({ method: 'POST', path: 'sys/access/remove', body, timeoutMsMin: TIMEOUT_MS_MIN });
  const response = await withErrorPrefix('Error removing access', sent.catch(unconfirmed));
  if (!response?.data) throw new CommandError('Error removing access: the response is wrapped or needs approval');
  return response.data as Report;
}

export const accessRemove: Command = {
  name: 'access remove',
  synopsis: 'Ends all access of a person',
  usage: '[options] NAME',
  help: "Previews the removal. With -yes, it disables the person's entity, deletes their users, and ends their tokens, leases, memberships and pending requests. It lists what they set up for services, and the secrets to replace. Exits with 2 if the removal is unfinished.\n\n    $ vault access remove userpass/ann\n    $ vault access remove -yes userpass/ann",
  http: true,
  output: 'format',
  flags: [
    { name: 'yes', kind: 'bool', help: 'Remove the access, instead of previewing it.' },
    { name: 'fingerprint', kind: 'text', value: 'string', help: 'Fail unless NAME is still whom this preview showed.' },
    { name: 'include-services', kind: 'bool', help: 'Also revoke or delete what the person set up for services.' },
    { name: 'confirm-self', kind: 'bool', help: 'Allow a removal that ends your own token.' },
    { name: 'since', kind: 'text', value: 'time', help: 'Ignore audit entries before this time or duration ("24h").' },
    { name: 'csv', kind: 'bool', help: 'Print the report as CSV.' },
  ],
  arguments: { min: 1, max: 1 },
  async run(context) {
    const { flags, print } = context;
    const isCsv = wantsCsv(flags);
    const report = await send(context);
    if (isCsv) print.text(csvOf(report));
    else if (!print.value(report)) print.line(textOf(report));
    return report.dry_run || report.removed ? 0 : 2;
  },
};
