import { catchSignals, isFromTerminal, startProgram, waitForExit } from '@coffer/child-process';

/**
 * Runs a program at this one's terminal, and waits for its end. Signals end the program alone, so that its caller can
 * put things in order.
 *
 * @param input whether it reads standard input
 * @returns its exit code; 128 and the signal's number where a signal ended it, as shells have it
 * @throws Error with `syscall` where it cannot be started
 */
export async function runAttached(
  program: string,
  args: readonly string[],
  { env, input }: { readonly env: Readonly<Record<string, string | undefined>>; readonly input: boolean },
): Promise<number> {
  const started = startProgram(program, args, { stdio: [input ? 'inherit' : 'ignore', 'inherit', 'inherit'], env });
  const releaseSignals = catchSignals((signal) => {
    if (!isFromTerminal(signal)) started.kill(signal);
  });
  return waitForExit(started).finally(releaseSignals);
}
