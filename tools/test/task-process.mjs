/** Runs Node in a process group of its own, and ends the group when it hangs or this process exits. */
import { spawn, spawnSync } from 'node:child_process';
import { appendFileSync, closeSync, openSync, readFileSync, statSync } from 'node:fs';
import { root } from '../install-packages.mjs';

/** A file that failed, and then prints nothing for so long, waits for what the failed test left open. */
const SILENCE_MS = 60_000;
const GRACE_MS = 10_000;

const running = new Set();

function signalGroup({ pid }, signal) {
  try {
    process.kill(-pid, signal);
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

process.on('exit', () => running.forEach((child) => signalGroup(child, 'SIGTERM')));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(130));

/** @returns {number} the CPU seconds of all children that have exited */
function childrenCpuSeconds() {
  if (process.platform !== 'linux') return NaN;
  // after the name: cutime and cstime, in ticks of 10 ms
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ');
  return (Number(fields[13]) + Number(fields[14])) / 100;
}
let countedSeconds = childrenCpuSeconds();

/**
 * @param {string[]} args
 * @param {{env: NodeJS.ProcessEnv, log: string, limitSeconds: number}} options
 * @returns {Promise<{exit: number | string, seconds: number, cpuSeconds: number}>}
 */
export async function runProcess(args, { env, log, limitSeconds }) {
  const startMs = performance.now();
  const seconds = () => (performance.now() - startMs) / 1000;
  const output = openSync(log, 'a');
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', output, output], detached: true });
  closeSync(output);
  running.add(child);
  const hangs = () => Date.now() - statSync(log).mtimeMs > SILENCE_MS && /^\s*✖/m.test(readFileSync(log, 'utf8'));
  let killer;
  const watchdog = setInterval(() => {
    if (killer || (seconds() < limitSeconds && !hangs())) return;
    const { stdout } = spawnSync('ps', ['-o', 'pid,ppid,etime,args', '--forest', '-g', String(child.pid)]);
    const left = String(stdout ?? '').replace(/^(.{200}).*/gm, '$1…');
    appendFileSync(log, `\nstopped after ${seconds().toFixed(0)} s\n${left}`);
    signalGroup(child, 'SIGTERM');
    killer = setTimeout(() => signalGroup(child, 'SIGKILL'), GRACE_MS);
  }, 1000);
  const exit = await new Promise((resolve, reject) => {
    child.once('error', reject).once('exit', (code, signal) => resolve(killer ? 'a timeout' : (code ?? signal)));
  });
  clearInterval(watchdog);
  clearTimeout(killer);
  // What it left running would take CPU from later tasks.
  signalGroup(child, 'SIGTERM');
  running.delete(child);
  const cpuSeconds = childrenCpuSeconds() - countedSeconds;
  countedSeconds += cpuSeconds;
  return { exit, seconds: seconds(), cpuSeconds };
}
