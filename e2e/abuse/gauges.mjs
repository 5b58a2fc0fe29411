/** What a server's process takes of the machine, read from /proc and its folders (Linux). */
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

const MIB = 1024 * 1024;
/** The names that Node gives its threads, and what they do. */
const THREADS = { 'libuv-worker': 'libuv', V8Worker: 'V8' };

const sizeOf = (file) => statSync(file, { throwIfNoEntry: false })?.size ?? 0;

/** Processor time of each kind of thread so far, in milliseconds. */
function threadsMs(pid) {
  const spent = { loop: 0, libuv: 0, V8: 0, others: 0 };
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const folder = `/proc/${pid}/task/${thread}`;
    try {
      const name = readFileSync(join(folder, 'comm'), 'utf8').trim();
      const kind = thread === String(pid) ? 'loop' : (THREADS[name] ?? 'others');
      spent[kind] += Number(readFileSync(join(folder, 'schedstat'), 'utf8').split(' ')[0]) / 1e6;
    } catch (error) {
      // a thread that ended since it was listed
      if (error.code !== 'ENOENT' && error.code !== 'ESRCH') throw error;
    }
  }
  return spent;
}

/**
 * @param {{process: {pid: number, residentMiB: number}}} node
 * @returns {{residentMiB: number, descriptors: number, threadsMs: {loop, libuv, V8, others}}}
 */
export const gauge = ({ process }) => ({
  residentMiB: process.residentMiB,
  descriptors: readdirSync(`/proc/${process.pid}/fd`).length,
  threadsMs: threadsMs(process.pid),
});

/** What all nodes wrote to disk so far, in MiB; to the audit file that they share, to their logs, and all else. */
export function writtenMiB(nodes, auditFile) {
  const audit = sizeOf(auditFile) / MIB;
  let log = 0;
  let all = 0;
  for (const { process } of nodes) {
    log += sizeOf(process.logFile) / MIB;
    if (process.alive)
      all += Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${process.pid}/io`, 'utf8'))[1]) / MIB;
  }
  return { data: Math.max(0, all - audit - log), audit, log };
}

/** Watches memory and descriptors of some nodes. `stop` returns the most that each had. */
export function watch(nodes) {
  const peaks = nodes.map(() => ({ residentMiB: 0, descriptors: 0 }));
  const look = () => {
    for (const [index, { process }] of nodes.entries()) {
      if (!process.alive) continue;
      const peak = peaks[index];
      peak.residentMiB = Math.max(peak.residentMiB, process.residentMiB);
      peak.descriptors = Math.max(peak.descriptors, readdirSync(`/proc/${process.pid}/fd`).length);
    }
  };
  const timer = setInterval(look, 100);
  return {
    stop() {
      clearInterval(timer);
      look();
      return peaks;
    },
  };
}
