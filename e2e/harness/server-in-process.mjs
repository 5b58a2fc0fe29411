/** The in-process driver. Raft, LevelDB and sockets are real, and all nodes share one event loop and its compiled code. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { join } from 'node:path';
import { root } from './program.mjs';

/** Has the interface of `ServerProcess`, and throws for what only a process can do. */
export class ServerInProcess {
  alive = true;
  /** Resolves to undefined if the start failed. */
  #server;
  #exit;

  /** @param {string[]} flags @param {string} logFile @param {{clock?: object, random?: object}} [runtime] */
  constructor(flags, logFile, runtime) {
    this.logFile = logFile;
    appendFileSync(logFile, '');
    this.#server = this.#start(flags, runtime);
  }

  async #start(flags, runtime) {
    enableCompileCache(join(root, 'node_modules/.cache/in-process'));
    const { InProcessServer } = await import('../../apps/server/dist/in-process-server.fixture.js');
    const { explainStartFailure } = await import('../../apps/server/dist/process/start-failure.js');
    // A stopped node's last timers can fire after its folder is removed.
    const write = (text) => existsSync(this.logFile) && appendFileSync(this.logFile, text);
    try {
      return await InProcessServer.run(flags, write, runtime);
    } catch (error) {
      write(`${explainStartFailure(error)}\n`);
      this.alive = false;
    }
  }

  /** Resolves to the `CofferNode`. */
  get node() {
    return this.#server.then((server) => server?.node);
  }

  get log() {
    return readFileSync(this.logFile, 'utf8');
  }

  get pid() {
    throw needsProcess('pid');
  }

  get residentMiB() {
    throw needsProcess('residentMiB');
  }

  get processorMs() {
    throw needsProcess('processorMs');
  }

  /** @returns {Promise<number | string>} the exit code or signal that a process would have */
  end(signal = 'SIGTERM') {
    return (this.#exit ??= this.#end(signal));
  }

  async #end(signal) {
    const server = await this.#server;
    if (!server) return 1;
    // The server's timers do not keep a process alive.
    const timer = setInterval(() => undefined, 1000);
    await (signal === 'SIGKILL' ? server.kill() : server.close()).finally(() => clearInterval(timer));
    this.alive = false;
    return signal === 'SIGKILL' ? signal : 0;
  }

  /** @param {string} signal */
  signal(signal) {
    if (signal === 'SIGHUP') void this.#server.then((server) => server?.reload());
    else if (signal === 'SIGTERM' || signal === 'SIGKILL') void this.end(signal);
    else throw needsProcess(signal);
  }
}

const needsProcess = (what) => new Error(`${what} needs a process: this test cannot be an in-process task`);
