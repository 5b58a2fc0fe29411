import { spawnSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { isWindows, systemClock, systemProgram } from '@coffer/kernel';
import { processTable } from './process-table.ts';
import type { RunningProcess } from './process-table.ts';

const POLL_MS = 50;

/**
 * On Windows, every signal kills the process and its descendants.
 *
 * @param pid negative for a process group
 * @returns false if it has exited, or runs as another user
 */
export function signalProcess(pid: number, signal: NodeJS.Signals): boolean {
  if (isWindows) {
    const taskkill = systemProgram('taskkill');
    const { status, error } = spawnSync(taskkill, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' });
    if (error) throw error;
    return status === 0;
  }
  try {
    return process.kill(pid, signal);
  } catch (error) {
    if (['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}

/**
 * Finds the descendants of a running process, such as the shell and the server below `npm run`. A process group would
 * be simpler, but Node can only create one without the terminal.
 *
 * @returns a function that sends SIGTERM to those that still run, and SIGKILL after `graceMs`, and waits for their end
 */
export function trackProcessTree(root: number): (graceMs: number) => Promise<void> {
  if (isWindows) return () => Promise.resolve(void signalProcess(root, 'SIGKILL'));
  let tree = withDescendants(({ pid }) => pid === root);
  const stillRunning = (): readonly RunningProcess[] =>
    withDescendants(({ pid, startTime }) => tree.some((known) => known.pid === pid && known.startTime === startTime));
  return async (graceMs) => {
    const deadlineMs = systemClock.monotonicMs() + graceMs;
    tree = stillRunning().filter(({ pid }) => signalProcess(pid, 'SIGTERM'));
    while (tree.length > 0) {
      await delay(POLL_MS);
      const isLate = systemClock.monotonicMs() >= deadlineMs;
      tree = stillRunning().filter(({ pid }) => !isLate || signalProcess(pid, 'SIGKILL'));
    }
  };
}

function withDescendants(isRoot: (process: RunningProcess) => boolean): readonly RunningProcess[] {
  const table = processTable();
  const tree = new Set(table.filter(isRoot));
  for (const { pid } of tree) for (const other of table) if (other.parentPid === pid) tree.add(other);
  return [...tree];
}
