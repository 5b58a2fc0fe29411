import { ApiError } from '@coffer/api-client';
import type { ApiRequest } from '@coffer/api-client';
import type { Command, CommandContext } from '../command.ts';
import { CommandError, failure } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import type { FlagSpec } from '../flags.ts';
import { ofText, whoText } from './access-review-text.ts';

const FAILURE = 'Error reviewing access';
/** The server may work for its `max_request_duration`, 90 s by default. */
const TIMEOUT_MS_MIN = 120_000;
const CAPABILITIES = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe', 'sudo'];

const FLAGS: readonly FlagSpec[] = [
  { name: 'capability', kind: 'text', value: 'string', help: 'Show only rows with this capability, such as "read".' },
  { name: 'csv', kind: 'bool', help: 'Print the report as CSV.' },
];

/** @throws UsageError if `-format` is given too */
export function wantsCsv(flags: CommandContext['flags']): boolean {
  if (flags.bool('csv') && flags.text('format')) throw new UsageError('Use either -csv or -format');
  return flags.bool('csv');
}

function explained(error: unknown, path: string): unknown {
  const status = error instanceof ApiError ? error.status : undefined;
  if (error instanceof ApiError && error.has('unsupported-path'))
    return new CommandError(`${FAILURE}: the server has no ${path}. The command needs a Coffer server.`);
  return failure(status === 403 ? `${FAILURE} (it needs "read" and "sudo" on ${path})` : FAILURE, error);
}

/** @throws UsageError, CommandError */
async function review<Report>(
  { client, flags, print }: CommandContext,
  path: string,
  subject: Readonly<Record<string, string>>,
  textOf: (report: Report, capability?: string) => string,
): Promise<number> {
  const capability = flags.text('capability');
  if (capability !== undefined && !CAPABILITIES.includes(capability))
    throw new UsageError(`-capability must be one of ${CAPABILITIES.join(', ')}`);
  const isCsv = wantsCsv(flags);
  const query = { ...subject, ...(capability !== undefined && { capability }), ...(isCsv && { format: 'csv' }) };
  const request: ApiRequest = { method: 'GET', path, query, timeoutMsMin: TIMEOUT_MS_MIN };
  const wrapped = new CommandError(`${FAILURE}: the response is wrapped or needs approval`);
  try {
    if (isCsv) {
      const { headers, body } = await client.transfer(request);
      if (!headers['content-type']?.includes('csv')) throw wrapped;
      print.text(body.toString('utf8'));
    } else {
      const report = (await client.send(request))?.data;
      if (!report) throw wrapped;
      if (!print.value(report)) print.line(textOf(report as Report, capability));
    }
  } catch (error) {
    throw explained(error, path);
  }
  return 0;
}

const who: Command = {
  name: 'access who',
  synopsis: 'Lists who can access a secret or an API path',
  usage: '[options] PATH',
  help: 'Lists the people, roles and tokens that can access PATH, with the rule that grants it, and those who could grant themselves access. PATH is a secret as "kv get" takes it, with the folder of that name, or any API path. Needs sudo.\n\n    $ vault access who secret/shop/prod\n    $ vault access who -capability=read -csv secret/shop/prod > readers.csv',
  http: true,
  output: 'format',
  completes: 'kv-path',
  flags: FLAGS,
  arguments: { min: 1, max: 1 },
  run: (context) => review(context, 'sys/access/who', { path: context.args[0] ?? '' }, whoText),
};

const of: Command = {
  name: 'access of',
  synopsis: 'Lists what a person, role or group can access',
  usage: '[options] NAME',
  help: 'Lists the logins of NAME and the paths that its policies cover. NAME is MOUNT/NAME of a user or role, entity/NAME, group/NAME or an entity ID. Needs sudo.\n\n    $ vault access of userpass/ann\n    $ vault access of -path=secret/shop/prod approle/ci',
  http: true,
  output: 'format',
  flags: [
    ...FLAGS,
    { name: 'path', kind: 'text', value: 'string', help: 'Decide only this secret and its folder, or this API path.' },
  ],
  arguments: { min: 1, max: 1 },
  run(context) {
    const path = context.flags.text('path');
    const subject = { name: context.args[0] ?? '', ...(path !== undefined && { path }) };
    return review(context, 'sys/access/of', subject, ofText);
  },
};

export const accessReviewCommands: readonly Command[] = [who, of];
