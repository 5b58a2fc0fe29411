// Memory and CPU limits of the nodes' processes.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** Linux enforces a CPU limit in periods of this length. */
const PERIOD_MS = 100;

/** Empty for a process that has exited: its clients report that. */
function procFile(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}

/** Stops a process that has used up its quota until the next period, as a container's CPU limit does. */
export async function limitCpu(pid, millicores, running) {
  const usedMs = () => {
    const fields = procFile(pid, 'stat').split(') ')[1]?.split(' ') ?? [];
    return (Number(fields[11]) + Number(fields[12])) * 10;
  };
  for (let allowedMs = usedMs(); running();) {
    allowedMs = Math.min(allowedMs, usedMs()) + (PERIOD_MS * millicores) / 1000;
    const end = performance.now() + PERIOD_MS;
    while (performance.now() < end && !(usedMs() >= allowedMs)) await sleep(5);
    if (performance.now() >= end) continue;
    process.kill(pid, 'SIGSTOP');
    await sleep(Math.max(1, end - performance.now()));
    process.kill(pid, 'SIGCONT');
  }
}

/** Resident memory that no file backs. */
export const anonymousMebibytes = (pid) => Number(/RssAnon:\s+(\d+)/.exec(procFile(pid, 'status'))?.[1] ?? 0) / 1024;
