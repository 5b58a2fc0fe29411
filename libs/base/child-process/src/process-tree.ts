import { spawnSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { isWindows, systemClock, systemProgram } from '@coffer/kernel';
import { processTable } from './process-table.ts';
import type { RunningProcess } from './process-table.ts';
import type { Recipients } from './signal-monitor.ts';

const POLL_MS = 50;

/** @param hasSignal those that are only waited for, because the sender has reached them too */
export type StopTree = (graceMs: number, signal?: NodeJS.Signals, hasSignal?: Recipients) => Promise<void>;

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
 * @returns a function that stops those that still run, and waits for their end. A parent may forward the signal, so a
 *   process gets it only when its parent has ended, or after `graceMs`. SIGKILL follows `graceMs` after the signal
 */
export function trackProcessTree(root: number): StopTree {
  if (isWindows) return () => Promise.resolve(void signalProcess(root, 'SIGKILL'));
  let tree = withDescendants(({ pid }) => pid === root);
  const stillRunning = (): readonly RunningProcess[] =>
    withDescendants(({ pid, startTime }) => tree.some((known) => known.pid === pid && known.startTime === startTime));
  return async (graceMs, signal = 'SIGTERM', hasSignal = () => false) => {
    const deadlineMs = systemClock.monotonicMs() + graceMs;
    const killAtMs = new Map(tree.filter(({ pid }) => hasSignal(pid)).map(({ pid }) => [pid, deadlineMs]));
    while (tree.length > 0) {
      const nowMs = systemClock.monotonicMs();
      tree = stillRunning().filter(({ pid, parentPid }, _, running) => {
        if (nowMs >= (killAtMs.get(pid) ?? Infinity)) return signalProcess(pid, 'SIGKILL');
        if (killAtMs.has(pid) || (nowMs < deadlineMs && running.some((other) => other.pid === parentPid))) return true;
        killAtMs.set(pid, Math.min(nowMs, deadlineMs) + graceMs);
        return signalProcess(pid, signal);
      });
      if (tree.length > 0) await delay(POLL_MS);
    }
  };
}

function withDescendants(isRoot: (process: RunningProcess) => boolean): readonly RunningProcess[] {
  const table = processTable();
  const tree = new Set(table.filter(isRoot));
  for (const { pid } of tree) for (const other of table) if (other.parentPid === pid) tree.add(other);
  return [...tree];
}
