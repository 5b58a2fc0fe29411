import { spawn } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { constants } from 'node:os';
import type { AgentWorld } from '../world.ts';

/** A command that was started. */
export interface Started {
  readonly child: ChildProcess;
  /** Reaches what a shell has started, too. */
  readonly kill: (signal: NodeJS.Signals) => void;
}

/**
 * One text is for a shell; several are a program and its arguments.
 *
 * @param stopSignal by which it will be asked to end: a shell then outlives its program
 * @throws NodeJS.ErrnoException for an environment that is too large
 */
export function startCommand(command: readonly string[], options: SpawnOptions, stopSignal?: NodeJS.Signals): Started {
  const [program = '', ...rest] = command;
  if (rest.length > 0) {
    const child = spawn(program, rest, options);
    return { child, kill: (signal) => void child.kill(signal) };
  }
  const waits = stopSignal === undefined ? '' : `trap exit ${String(constants.signals[stopSignal])}; `;
  // A shell passes no signal on: it gets a group of processes of its own.
  const child = spawn('/bin/sh', ['-c', waits + program], { ...options, detached: true });
  return { child, kill: (signal) => killGroup(child, signal) };
}

function killGroup({ pid }: ChildProcess, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal);
  } catch (error) {
    // All have ended already.
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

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
