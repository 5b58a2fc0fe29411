import { ApiClient } from '@coffer/api-client';
import { visibleLine } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';
import { CommandError } from '../../command-error.ts';
import { NEVER_HELD } from '../../held-requests.ts';
import { agrees } from './import-confirm.ts';
import { readConditions, reasonOf } from './read-conditions.ts';
import type { Condition } from './read-conditions.ts';

const CODES = ['sync-paused', 'webhook-paused', 'snapshot-paused'];
const QUESTION = 'Resume them? Do so only if no other cluster does this work.';
/** An existing script may run on a terminal, as under `ssh -t`, and must not hang. */
const ANSWER_MS_MAX = 30_000;

const titleOf = ({ code, namespace, path, message }: Condition): string =>
  visibleLine(`${path ? namespace + path : message} (${code})`);

/** Prints what is still paused. @returns undefined if that is unknown */
async function listPaused(
  { print }: CommandContext,
  client: ApiClient,
  isQuiet = false,
): Promise<readonly Condition[] | undefined> {
  const { conditions, error } = await readConditions(client.settings).catch((cause: unknown) => ({
    conditions: [] as Condition[],
    error: reasonOf(cause),
  }));
  const unknown = error ?? conditions.find(({ code, node }) => code === 'node-unreachable' && !node)?.message;
  if (unknown)
    return void print.error(`Whether sync, webhooks or snapshot schedules are paused is unknown: ${unknown}`);
  const paused = conditions.filter(({ code }) => CODES.includes(code));
  if (!isQuiet)
    for (const one of paused) print.error(`${one.status === 'active' ? 'Still' : 'Possibly'} paused: ${titleOf(one)}`);
  return paused;
}

/**
 * Offers to resume what a restore has paused. It sends the requests that an operator would, with the same rights.
 *
 * @throws CommandError if that was asked for, and something is or may be left
 */
export async function resumeRestored(context: CommandContext): Promise<void> {
  const { flags, print } = context;
  const { settings } = context.client;
  const headers = [
    ...(settings.headers ?? []).filter(([name]) => !(name in NEVER_HELD)),
    ...Object.entries(NEVER_HELD),
  ];
  const client = new ApiClient({ ...settings, headers, wrapTtl: undefined });
  const paused = await listPaused(context, client, flags.bool('resume'));
  if (paused?.length === 0) return;
  if (!flags.bool('resume')) {
    if (!paused) return;
    const isTerminal = process.stdin.isTTY && process.stdout.isTTY && process.stderr.isTTY;
    const mayAsk = isTerminal && !flags.has('resume') && !flags.bool('non-interactive');
    if (!mayAsk || !(await agrees(QUESTION, AbortSignal.timeout(ANSWER_MS_MAX))))
      return print.error('To resume them, run this command with -resume.');
  }
  for (const one of paused?.filter(({ command }) => command) ?? []) {
    const path = one.code === 'sync-paused' ? 'sys/sync/resume' : one.namespace + one.path;
    await client.send({ method: 'POST', path, body: {} }).then(
      () => print.line(`Resumed: ${titleOf(one)}`),
      (error: unknown) => print.error(`Failed to resume ${titleOf(one)}: ${reasonOf(error)}`),
    );
  }
  if (!paused || (await listPaused(context, client))?.length !== 0)
    throw new CommandError('Some work is or may be still paused.', 2);
}
