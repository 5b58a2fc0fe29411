import { createReadStream } from 'node:fs';
import type { Command, CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { timeOf } from './audit-search.ts';
import type { Data } from '@coffer/api-types';

/** The last response of `sys/internal/audit/verify`. */
type Result = Exclude<Data<'POST sys/internal/audit/verify'>, { readonly cursor: string }>;

const PART_LENGTH = 2 * 1024 * 1024;
/** No entry is as long. */
const LINE_BYTES_MAX = 4 * 1024 * 1024;
/** 512 KiB in base64. */
const BLOCK_BYTES = 384 * 1024;

export const auditVerify: Command = {
  name: 'audit verify',
  synopsis: 'Verifies the hash chain of the audit log',
  usage: '[options] [FILE...]',
  help:
    'Names each gap, and each altered, inserted, reordered or repeated line. Without files, every node checks its ' +
    'own logs, rotated ones included. Files may be compressed with gzip, and given in any order; they are sent to ' +
    'the server, which holds the key. The exit code is 0 only if entries were verified and no problem was found.\n\n' +
    '    $ vault audit verify -since=24h\n    $ vault audit verify archive/audit.log*\n' +
    '    $ vault audit verify -nodes other-site/*/audit.log*',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'device',
      kind: 'text',
      value: 'string',
      help: 'Audit device whose logs the nodes check. The default is all file devices.',
    },
    {
      name: 'since',
      kind: 'text',
      value: 'time',
      help: 'Ignore problems before this RFC 3339 time, or duration before now ("24h").',
    },
    { name: 'until', kind: 'text', value: 'time', help: 'Ignore problems after this time, in the format of -since.' },
    { name: 'nodes', kind: 'bool', help: "Check the files together with the nodes' own logs." },
  ],
  arguments: { min: 0, max: Infinity },
  async run(context) {
    const { print } = context;
    const result = await verify(context);
    if (!print.value(result)) for (const line of linesOfResult(result)) print.line(line);
    return result.verified ? 0 : 2;
  },
};

async function verify({ client, flags, args }: CommandContext): Promise<Result> {
  const [since, until] = [flags.text('since'), flags.text('until')];
  let next: Readonly<Record<string, unknown>> = {
    nodes: args.length === 0 || flags.bool('nodes'),
    device: flags.text('device'),
    ...(since && { start_time: timeOf(since, 'since') }),
    ...(until && { end_time: timeOf(until, 'until') }),
  };
  const send = async (part: object): Promise<Partial<Result> | undefined> => {
    const sent = client.send({ method: 'POST', path: 'sys/internal/audit/verify', body: { ...next, ...part } });
    const data = (await withErrorPrefix('Error verifying the audit log', sent))?.data ?? undefined;
    next = { cursor: data?.cursor };
    return data;
  };
  const unread: Result['problems'][number][] = [];
  for (const file of new Set(args)) for await (const part of partsOf(file, unread)) await send(part);
  let last = await send({});
  while (next.cursor !== undefined) last = await send({});
  if (last?.verified === undefined)
    throw new CommandError('Error verifying the audit log: the response has no result', 2);
  const result = last as Result;
  return {
    ...result,
    verified: result.verified && unread.length === 0,
    problem_count: result.problem_count + unread.length,
    problems: [...unread, ...result.problems],
  };
}

/** @param unread gets a problem for each line that cannot be read @throws CommandError */
async function* partsOf(file: string, unread: object[]): AsyncGenerator<object> {
  const { linesOf } = await import('@coffer/import');
  let [text, first, line] = ['', 1, 0];
  const take = (): object => {
    const bytes = Buffer.from(text);
    const blocks: string[] = [];
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) blocks.push(bytes.toString('base64', at, at + BLOCK_BYTES));
    const part = { file, line: first, blocks };
    [text, first] = ['', line + 1];
    return part;
  };
  try {
    for await (const read of linesOf(createReadStream(file), LINE_BYTES_MAX)) {
      line++;
      if (typeof read === 'string') text += `${read}\n`;
      else unread.push({ type: 'unreadable', message: `${file}:${String(line)}: ${read.message}`, file, line });
      if (typeof read !== 'string' || text.length >= PART_LENGTH) yield take();
    }
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    throw new CommandError(`Error reading ${file}: ${error.message}`, 1);
  }
  if (text !== '') yield take();
}

function linesOfResult({ verified, entries, problems, problem_count: count, limits }: Result): readonly string[] {
  return [
    ...problems.map(({ message }) => message),
    ...(count > problems.length ? [`and ${String(count - problems.length)} more: narrow the period to see them`] : []),
    verified
      ? `Success! Verified ${String(entries)} audit entries.`
      : `\nNot verified. Problems: ${String(count)}. Authentic entries: ${String(entries)}.`,
    '\nThis check cannot detect:',
    ...limits.map((limit) => `  - ${limit}`),
  ];
}
