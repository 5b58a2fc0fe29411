/** The process driver: the shipped program, or any other. */
import { spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';

/** Ends what tests left running when the test process itself ends. */
const running = new Set();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(130));

/** A server process, its output in a file. */
export class ServerProcess {
  #child;
  #exit;

  /**
   * @param {string[]} command
   * @param {string} logFile
   * @param {object} env added to `inherited`
   */
  constructor(command, logFile, env = {}, inherited = cleanEnvironment()) {
    const log = openSync(logFile, 'a');
    this.logFile = logFile;
    this.#child = spawn(command[0], command.slice(1), {
      stdio: ['ignore', log, log],
      // `pki/all-signed.mjs` has servers load a module first. Options of a person's own shell stay out.
      env: { ...inherited, COFFER_NODE_OPTIONS: process.env.COFFER_TESTED_NODE_OPTIONS, ...env },
    });
    closeSync(log);
    running.add(this.#child);
    this.#exit = new Promise((resolve) => {
      this.#child.once('error', (error) => resolve(String(error)));
      this.#child.once('exit', (code, signal) => {
        running.delete(this.#child);
        resolve(code ?? signal);
      });
    });
  }

  get pid() {
    return this.#child.pid;
  }

  get alive() {
    return this.#child.exitCode === null && this.#child.signalCode === null && this.#child.pid !== undefined;
  }

  get log() {
    return readFileSync(this.logFile, 'utf8');
  }

  /** Resident memory, in MiB. */
  get residentMiB() {
    return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${this.pid}/status`, 'utf8'))[1]) / 1024;
  }

  /** Processor time of all threads so far, in milliseconds. */
  get processorMs() {
    // after the name, which may hold spaces: utime and stime, in ticks of 10 ms
    const fields = readFileSync(`/proc/${this.pid}/stat`, 'utf8').split(') ').at(-1).split(' ');
    return (Number(fields[11]) + Number(fields[12])) * 10;
  }

  /** Sends the signal and waits for the end; SIGKILL after `withinMs`. @returns the exit code or signal */
  async end(signal = 'SIGTERM', withinMs = 60_000) {
    this.#child.kill(signal);
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), withinMs);
    const exit = await this.#exit;
    clearTimeout(timer);
    return exit;
  }

  signal(signal) {
    this.#child.kill(signal);
  }
}

/** The environment without settings that would reach into a server or a client. */
export function cleanEnvironment() {
  const kept = Object.entries(process.env).filter(([name]) => !/^(VAULT|BAO|COFFER)_/.test(name));
  // No test may reach the metadata service of a real instance. One that needs it sets up its own.
  return { ...Object.fromEntries(kept), AWS_EC2_METADATA_DISABLED: 'true' };
}
