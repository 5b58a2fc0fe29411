/** The running processes of Linux and macOS. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync } from 'node:fs';

export interface RunningProcess {
  readonly pid: number;
  readonly parentPid: number;
  readonly groupId: number;
  /** It is in the foreground process group of a terminal. */
  readonly isForeground: boolean;
  /** Differs for a later process with the same ID. */
  readonly startTime: string;
}

/** Process, state, parent, group, the terminal's foreground group, and the words of the start time. */
type Row = readonly (string | undefined)[];

/** Without zombies. Container images often lack `ps`, and macOS has no `/proc`. */
export function processTable(hasProc = existsSync('/proc/self/stat')): readonly RunningProcess[] {
  return (hasProc ? rowsOfProc() : rowsOfPs())
    .filter(([, state]) => !state?.startsWith('Z'))
    .map(([pid, , parent, group, foreground, ...start]) => ({
      pid: Number(pid),
      parentPid: Number(parent),
      groupId: Number(group),
      isForeground: group === foreground,
      startTime: start.join(' '),
    }));
}

function rowsOfProc(): readonly Row[] {
  return readdirSync('/proc').flatMap((pid) => {
    if (!/^\d+$/.test(pid)) return [];
    try {
      const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
      // The name before them may hold spaces and parentheses.
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      return [[pid, fields[0], fields[1], fields[2], fields[5], fields[19]]];
    } catch (error) {
      // It has exited, or is hidden from this user.
      if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
      throw error;
    }
  });
}

function rowsOfPs(): readonly Row[] {
  const columns = ['pid', 'state', 'ppid', 'pgid', 'tpgid', 'lstart'].flatMap((name) => ['-o', `${name}=`]);
  const text = execFileSync('/bin/ps', ['-A', ...columns], { encoding: 'utf8' });
  return text
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
}
