import {
  SignalMonitor,
  isFromTerminal,
  mergeEnvironment,
  startProgram,
  trackProcessTree,
  waitForExit,
} from '@coffer/child-process';
import type { Recipients, Started, StopTree } from '@coffer/child-process';
import { isWindows, readFailureOf } from '@coffer/kernel';
import { CommandError } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import { codeOf } from '../key-values.ts';
import type { Variables } from './read-variables.ts';

/** From SIGTERM to SIGKILL. */
const GRACE_MS = 10_000;
/** Exit codes, as in shells. */
const [CANNOT_EXECUTE, NOT_FOUND] = [126, 127];

/** One start of the user's program, at this process's terminal. */
export class Program {
  /** Its exit code. Rejects with a CommandError if it could not start. */
  readonly exited: Promise<number>;
  #started: Started | undefined;
  #monitor: SignalMonitor | undefined;
  #stopSurvivors: StopTree | undefined;
  #sigtermRecipients: Promise<Recipients> | undefined;

  constructor({ args, env }: Pick<CommandContext, 'args' | 'env'>, variables: Variables) {
    this.exited = this.#run(args, mergeEnvironment(env, variables));
  }

  /** The signal that ended it, if any. */
  get signal(): NodeJS.Signals | undefined {
    return this.#started?.child.signalCode ?? undefined;
  }

  /** Passes on a signal that this process has received, unless the program has received it too. */
  async forward(signal: NodeJS.Signals): Promise<void> {
    const pid = this.#started?.child.pid;
    // A Windows console signals all its processes.
    if (pid === undefined || !this.#monitor || isWindows) return;
    const recipients = this.#monitor.recipientsOf(signal);
    // The shell below `npm run` exits on these, and would leave its program running with revoked credentials.
    if (signal === 'SIGTERM' || (signal === 'SIGINT' && !isFromTerminal(signal)))
      this.#stopSurvivors ??= trackProcessTree(pid);
    if (signal === 'SIGTERM') this.#sigtermRecipients ??= recipients;
    const hasSignal = await recipients;
    if (!hasSignal(pid)) this.#started?.kill(signal);
  }

  /** Stops it and all that it has started. */
  async stop(): Promise<void> {
    const pid = this.#started?.child.pid;
    if (pid !== undefined) await trackProcessTree(pid)(GRACE_MS);
    await this.exited;
  }

  async #run([name = '', ...args]: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
    try {
      this.#started = startProgram(name, args, { stdio: 'inherit', env });
      this.#monitor = new SignalMonitor();
      return await waitForExit(this.#started);
    } catch (error) {
      const prefix = `Error starting ${JSON.stringify(name)}`;
      if (codeOf(error) === 'ENOENT') throw new CommandError(`${prefix}: command not found`, NOT_FOUND);
      const cause =
        codeOf(error) === 'E2BIG' ? "the variables together exceed the system's limit" : readFailureOf(error);
      throw new CommandError(`${prefix}: ${cause}`, CANNOT_EXECUTE);
    } finally {
      await this.#stopSurvivors?.(GRACE_MS, 'SIGTERM', await this.#sigtermRecipients);
      this.#monitor?.close();
    }
  }
}
