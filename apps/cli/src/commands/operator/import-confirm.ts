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
  if (!(await agrees(question))) throw new CommandError('Nothing was changed.', CANCELLED);
}

/** Asks at the terminal. */
export async function agrees(question: string, signal?: AbortSignal): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await terminal
    .question(`${question} Type "yes": `, { signal })
    .catch((error: unknown) => {
      // Ctrl-C, Ctrl-D and the signal mean no.
      if ((error as Error).name === 'AbortError') return '';
      throw error;
    })
    .finally(() => terminal.close());
  return answer.trim() === 'yes';
}
