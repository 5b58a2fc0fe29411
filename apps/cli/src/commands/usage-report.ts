import type { CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import type { FlagSpec } from '../flags.ts';
import type { Data } from '@coffer/api-types';
import { timeOf } from './audit-search.ts';

type Coverage = Omit<Data<'POST sys/internal/audit/unread-secrets'>, 'secrets' | 'next'>;

const PAGE = 10_000;

/** The period of a usage report. */
export const TIME_FLAGS: readonly FlagSpec[] = [
  {
    name: 'since',
    kind: 'text',
    value: 'time',
    help: 'Start of the period: an RFC 3339 time, or a duration before now ("720h"). The default is 90 days.',
  },
  { name: 'until', kind: 'text', value: 'time', help: 'End of the period, in the same format as -since.' },
];

/** The flags of the reports of secrets and policies. */
export const PERIOD_FLAGS: readonly FlagSpec[] = [
  ...TIME_FLAGS,
  {
    name: 'device',
    kind: 'text',
    value: 'string',
    help: 'Has no effect: reports come from daily tallies.',
  },
];

/** @param route below `sys/internal/audit/` @throws CommandError */
export async function fetchReport<Report extends Coverage>(
  { client, flags }: CommandContext,
  route: string,
  fields: object,
): Promise<Report> {
  const [since, until] = [flags.text('since'), flags.text('until')];
  const body = {
    ...(since && { start_time: timeOf(since, 'since') }),
    ...(until && { end_time: timeOf(until, 'until') }),
    ...fields,
  };
  const failure = 'Error creating the report';
  const response = await withErrorPrefix(
    failure,
    client.send({ method: 'POST', path: `sys/internal/audit/${route}`, body }),
  );
  if (!response?.data) throw new CommandError(`${failure}: the response has no data`);
  return response.data as Report;
}

/** Fetches all pages of a report, as of one end time. @param join adds a page's rows to those before it */
export async function fetchPages<Report extends Coverage & { readonly next: string | null }>(
  context: CommandContext,
  route: string,
  path: string,
  join: (before: Report, page: Report) => Partial<Report>,
): Promise<Report> {
  const fields = { path, limit: PAGE };
  let report = await fetchReport<Report>(context, route, fields);
  while (report.next !== null) {
    const page = await fetchReport<Report>(context, route, {
      ...fields,
      after: report.next,
      end_time: report.end_time,
    });
    const gaps = [...new Set([...report.gaps, ...page.gaps])];
    report = { ...page, gaps, complete: gaps.length === 0, ...join(report, page) };
  }
  return report;
}

/** The period, and why the report is incomplete. */
export const coverageText = ({ start_time: start, end_time: end, days, gaps }: Coverage): string =>
  [
    `Period: ${start} to ${end} (${String(days)} ${days === 1 ? 'day' : 'days'})`,
    ...gaps.map((gap) => `Incomplete: ${gap}`),
  ].join('\n');

/** Whether any of `PERIOD_FLAGS` is set. */
export const hasPeriod = ({ flags }: CommandContext): boolean => PERIOD_FLAGS.some(({ name }) => flags.text(name));
