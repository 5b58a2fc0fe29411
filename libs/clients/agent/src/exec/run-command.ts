import { startCommand } from '@coffer/child-process';
import type { AgentWorld } from '../world.ts';

/**
 * Runs a command to its end, with what it prints going where the agent prints.
 *
 * @param limitMs 0 for none
 * @returns how it ended: `exit 0`, `exit 3`, `SIGKILL`, or why it could not be started
 */
export function runCommand(command: readonly string[], limitMs: number, { clock, env }: AgentWorld): Promise<string> {
  return new Promise((resolve) => {
    const { child, kill } = startCommand(command, {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: env as NodeJS.ProcessEnv,
    });
    const cancel = limitMs > 0 ? clock.after(limitMs, () => kill('SIGKILL')) : undefined;
    const done = (end: string): void => {
      cancel?.();
      resolve(end);
    };
    child.once('error', (error) => done(error.message));
    child.once('exit', (code, signal) => done(signal ?? `exit ${String(code)}`));
  });
}
