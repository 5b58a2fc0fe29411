import type { CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import type { FlagSpec } from '../flags.ts';
import type { Data } from '@coffer/api-types';
import { timeOf } from './audit-search.ts';

type Coverage = Omit<Data<'POST sys/internal/audit/unread-secrets'>, 'secrets' | 'next'>;

/** The flags of every usage report. */
export const PERIOD_FLAGS: readonly FlagSpec[] = [
  {
    name: 'since',
    kind: 'text',
    value: 'time',
    help: 'Start of the period: an RFC 3339 time, or a duration before now ("720h").',
  },
  { name: 'until', kind: 'text', value: 'time', help: 'End of the period, in the same format as -since.' },
  {
    name: 'device',
    kind: 'text',
    value: 'string',
    help: 'Audit device to search. The default is a file audit device.',
  },
];

/** @param route below `sys/internal/audit/` @throws CommandError */
export async function fetchReport<Report extends Coverage>(
  { client, flags }: CommandContext,
  route: string,
  fields: object,
): Promise<Report> {
  const [since, until, device] = [flags.text('since'), flags.text('until'), flags.text('device')];
  const body = {
    ...(since && { start_time: timeOf(since, 'since') }),
    ...(until && { end_time: timeOf(until, 'until') }),
    ...(device && { device }),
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

/** The period, and why the report is incomplete. */
export const coverageText = ({ start_time: start, end_time: end, device, gaps }: Coverage): string =>
  [`Period: ${start} to ${end} (audit device ${device})`, ...gaps.map((gap) => `Incomplete: ${gap}`)].join('\n');

/** Whether any of `PERIOD_FLAGS` is set. */
export const hasPeriod = ({ flags }: CommandContext): boolean => PERIOD_FLAGS.some(({ name }) => flags.text(name));
