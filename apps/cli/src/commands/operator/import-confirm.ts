import { createInterface } from 'node:readline/promises';
import type { CommandContext } from '../../command.ts';
import { CommandError } from '../../command-error.ts';

const CANCELLED = 1;

/**
 * Asks at the terminal, unless `-yes` is given.
 *
 * @param action completes "Run it again with -yes to"
 * @param notice is printed before the question
 * @throws CommandError unless the operator agrees
 */
export async function confirm(
  { flags, print }: CommandContext,
  action: string,
  question: string,
  notice?: string,
): Promise<void> {
  if (flags.bool('yes')) return;
  if (flags.bool('non-interactive') || !process.stdin.isTTY)
    throw new CommandError(`Nothing was changed. Run it again with -yes to ${action}.`, CANCELLED);
  if (notice !== undefined) print.error(notice);
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await terminal.question(`${question} Type "yes": `).finally(() => terminal.close());
  if (answer.trim() !== 'yes') throw new CommandError('Nothing was changed.', CANCELLED);
}
