import { catchSignals, exitCodeOf } from '@coffer/child-process';
import { shortList, systemClock } from '@coffer/kernel';
import type { CommandContext } from '../command.ts';
import { ProgramSecrets, changedNames } from './program-secrets.ts';
import { Program } from './program.ts';
import type { Variables } from './read-variables.ts';
import { runOptions } from './run-options.ts';

/** While no program runs, these end the command, and other signals are ignored. */
const STOP_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGBREAK'];
/** Longer than a usual revocation, which a repeated Ctrl-C should not interrupt. */
const NOTICE_AFTER_MS = 3000;

/** `coffer run`. @returns the program's exit code @throws UsageError, CommandError */
export async function runProgram(context: CommandContext): Promise<number> {
  const secrets = new ProgramSecrets(context, runOptions(context));
  const interrupted = Promise.withResolvers<number>();
  let program: Program | undefined;
  let isTerminating = false;
  const releaseSignals = catchSignals((signal) => {
    isTerminating ||= signal === 'SIGTERM';
    if (program) program.forward(signal);
    else if (STOP_SIGNALS.includes(signal)) interrupted.resolve(exitCodeOf(null, signal));
  });
  try {
    let next: Variables | number = await Promise.race([interrupted.promise, secrets.read()]);
    while (typeof next !== 'number') {
      const running: Program = (program = new Program(context, next));
      const change: Variables | number | undefined = await Promise.race([running.exited, secrets.nextChange(next)]);
      if (typeof change !== 'object' || isTerminating) return await running.exited;
      context.print.error(`coffer run: restarting, because ${shortList(changedNames(next, change), 5)} changed`);
      program = undefined;
      await running.stop();
      next = await Promise.race([interrupted.promise, change]);
    }
    return next;
  } finally {
    const cancelNotice = systemClock.after(NOTICE_AFTER_MS, () => {
      releaseSignals();
      context.print.error(
        'coffer run: waiting for the server to revoke the credentials. Ctrl-C leaves them valid until they expire.',
      );
    });
    await secrets.close().finally(cancelNotice);
    releaseSignals();
    // A shell ends its script on Ctrl-C only if the command dies of the signal.
    if (program?.signal === 'SIGINT') process.kill(process.pid, 'SIGINT');
    // A read that waits for the server would delay the exit.
    systemClock.after(0, () => process.exit());
  }
}
