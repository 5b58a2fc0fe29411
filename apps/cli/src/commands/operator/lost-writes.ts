import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { visibleText } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { DR } from './replication-status.ts';
import type { Data } from '@coffer/api-types';

export const LOST_WRITES = `${DR}/secondary/lost-writes`;
const SOMETHING_REMAINS = 2;

/** What the CLI uses of an entry of the report. */
export type LostObject = LostWritesReport['objects'][number];

/** What the CLI uses of the report. */
export type LostWritesReport = Data<'GET sys/replication/dr/secondary/lost-writes'>;

const HEADINGS = new Map([
  ['access', 'Withdrawn access that may be back'],
  ['external', 'Credentials in other systems'],
  ['key', 'Lost keys'],
  ['review', 'Needs review'],
  ['data', 'Lost data'],
]);

/** @throws CommandError, also where there is no report: that does not prove that nothing was lost */
export async function readReport(client: ApiClient): Promise<LostWritesReport> {
  const { address } = client.settings;
  const reading = client.send({ method: 'GET', path: LOST_WRITES }).catch((error: unknown) => {
    if (error instanceof ApiError && error.isMissing) return undefined;
    throw error;
  });
  const response = await withErrorPrefix(`Error reading the lost writes of ${address}`, reading);
  if (!response?.data)
    throw new CommandError(`${address} has no report of lost writes. A former primary has one after update-primary.`);
  if (!Array.isArray(response.data.objects))
    throw new CommandError(`${address} runs a release that reports only leases. Read ${LOST_WRITES} there.`);
  return response.data as LostWritesReport;
}

export const exitCodeOf = ({ complete, remaining }: LostWritesReport): number =>
  complete && remaining === 0 ? 0 : SOMETHING_REMAINS;

export const titleOf = ({ change, type, name, namespace, mount }: LostObject): string =>
  visibleText(`${change} ${type} ${JSON.stringify(name)} in ${namespace}${mount}`);

const snapshotText = (of: LostObject | LostWritesReport): string =>
  `Saved snapshot: ${of.snapshot_path} on the node "${of.node_id}"`;

function detailLines(name: string, value: unknown): readonly string[] {
  if (Array.isArray(value) && ['unknown', 'commands'].includes(name))
    return value.length > 0 ? [`${name}:`, ...value.map((item) => `  ${String(item)}`)] : [];
  return [`${name}: ${typeof value === 'string' && value.includes('\n') ? 'see -format=json' : JSON.stringify(value)}`];
}

function objectLines(object: LostObject, report: LostWritesReport): readonly string[] {
  const { id, status, details, remedy, request } = object;
  const lines = [
    ...Object.entries(details).flatMap(([name, value]) => detailLines(name, value)),
    ...(status === 'changed' && !details.commands
      ? ['The new primary has written to it since: check what is left to do.']
      : []),
    request ? `${remedy} (repeat-revocations does this)` : remedy,
    ...(object.snapshot_path === report.snapshot_path ? [] : [snapshotText(object)]),
  ];
  return [`  ${id}  ${titleOf(object)}`, ...lines.map((line) => `      ${visibleText(line)}`)];
}

/** The report for people: what is still exposed comes first. */
export function reportText(report: LostWritesReport): string {
  const unhandled = report.objects.filter(({ status }) => status === 'open' || status === 'changed');
  const sections = [...Map.groupBy(unhandled, ({ impact }) => impact)].map(([impact, objects]) => [
    `${HEADINGS.get(impact) ?? impact} (${String(objects.length)})`,
    ...objects.flatMap((object) => objectLines(object, report)),
  ]);
  if (!report.complete)
    sections.unshift([
      'INCOMPLETE: more may be lost than is listed',
      ...report.incomplete_reasons.map((why) => `  ${why}`),
    ]);
  const counts =
    `Remaining: ${String(report.remaining)}. Lost data: ${String(unhandled.length - report.remaining)}. ` +
    `Resolved or dismissed: ${String(report.objects.length - unhandled.length)}.`;
  const hint = unhandled.length > 0 ? [`To dismiss an object that you have handled, delete ${LOST_WRITES}/ID.`] : [];
  return [...sections, [counts, snapshotText(report), ...hint]].map((lines) => lines.join('\n')).join('\n\n');
}

export const lostWritesCommand: Command = {
  name: 'operator replication lost-writes',
  synopsis: 'Lists what a DR failover lost, with remedies',
  usage: '[options]',
  help:
    'Shows the writes of the former primary at -address that the new primary never received. Exits with 2 if the ' +
    'report is incomplete, or anything but lost data remains to be handled.\n\n' +
    '    $ vault operator replication lost-writes',
  http: true,
  output: 'format',
  arguments: { min: 0, max: 0 },
  async run({ client, print }) {
    const report = await readReport(client);
    if (!print.value(report)) print.line(reportText(report));
    return exitCodeOf(report);
  },
};
