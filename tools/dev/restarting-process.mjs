import { spawn } from 'node:child_process';
import { once } from 'node:events';

/** A process that is paused in a debugger ignores SIGTERM. */
const KILL_AFTER_MS = 3000;

/** A program of which at most one process runs. */
export class RestartingProcess {
  /** @type {() => import('node:child_process').ChildProcess} */
  #spawn;
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #child;
  #isClosed = false;

  /** @param {string} command @param {string[]} args @param {NodeJS.ProcessEnv} env */
  constructor(command, args, env) {
    this.#spawn = () => spawn(command, args, { env, stdio: ['ignore', 'inherit', 'inherit'] });
    process.on('exit', () => this.#child?.kill());
  }

  /** @returns {Promise<void>} */
  async restart() {
    await this.#stop();
    if (this.#isClosed) return;
    const child = this.#spawn();
    this.#child = child;
    child.once('exit', (code, signal) => {
      this.#child = undefined;
      if (!child.killed)
        console.error(`The program exited with ${code ?? signal}. Save a source file to retry, or press Ctrl-C.`);
    });
  }

  /** @returns {Promise<void>} */
  close() {
    this.#isClosed = true;
    return this.#stop();
  }

  /** @returns {Promise<void>} */
  async #stop() {
    const child = this.#child;
    if (!child) return;
    const timer = setTimeout(() => child.kill('SIGKILL'), KILL_AFTER_MS);
    child.kill();
    await once(child, 'exit');
    clearTimeout(timer);
  }
}
