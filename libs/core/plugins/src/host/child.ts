import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import type { Readable } from 'node:stream';
import type { PluginFile } from './plugin-file.ts';

/**
 * A plugin outlives a server that is killed. The watchdog reads the plugin's process id from a pipe, and acts when that
 * pipe closes, which the kernel does however the server ends. It runs on Node because images may have no shell.
 */
const WATCHDOG = `
let pid = '';
process.stdin.on('data', (text) => (pid += text)).on('close', () => {
  try {
    if (pid) process.kill(-pid, 'SIGKILL');
  } finally {
    require('node:fs').rmSync(process.argv[1], { recursive: true, force: true });
  }
});`;

const PROGRAM_DESCRIPTOR = 3;

export interface ChildOptions {
  readonly args: readonly string[];
  /** All of it: nothing is inherited. */
  readonly env: Readonly<Record<string, string>>;
  /** Its working directory, which the watchdog removes. */
  readonly directory: string;
}

/** A program in a process group of its own, which ends with the program and with the server. */
export class Child {
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
  /** Says how it ended. Never rejects. */
  readonly exited: Promise<string>;
  readonly pid: number | undefined;
  #hasExited = false;

  /** @throws Error where no process can be created */
  constructor({ handle, path }: PluginFile, { args, env, directory }: ChildOptions) {
    const watchdog = spawn(process.execPath, ['--eval', WATCHDOG, directory, path], {
      argv0: 'coffer-plugin-watchdog',
      env: {},
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    // Without its watchdog, the plugin could be left behind.
    void endOf(watchdog).then(() => this.kill());
    const input = watchdog.stdin as ChildProcess['stdin'];
    input?.on('error', () => this.kill());
    let child: ChildProcess;
    try {
      child = spawn(process.platform === 'linux' ? `/proc/self/fd/${String(PROGRAM_DESCRIPTOR)}` : path, args, {
        argv0: path,
        env,
        cwd: directory,
        stdio: ['ignore', 'pipe', 'pipe', handle.fd],
        detached: true,
      });
    } catch (error) {
      watchdog.kill('SIGKILL');
      throw error;
    }
    this.pid = child.pid;
    this.stdout = child.stdout;
    this.stderr = child.stderr;
    if (child.pid !== undefined) input?.write(String(child.pid));
    this.exited = endOf(child).then((how) => {
      // What it has started itself.
      this.kill();
      this.#hasExited = true;
      watchdog.kill('SIGKILL');
      return how;
    });
  }

  kill(): void {
    if (this.pid === undefined || this.#hasExited) return;
    try {
      process.kill(-this.pid, 'SIGKILL');
    } catch (error) {
      // The group is empty already, or has only processes that are no longer ours to signal.
      if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }
}

const endOf = (child: ChildProcess): Promise<string> =>
  new Promise((resolve) => {
    child.on('error', ({ code }: NodeJS.ErrnoException) => resolve(`could not be run (${code ?? 'unknown error'})`));
    child.once('exit', (code, signal) =>
      resolve(signal ? `was ended by ${signal}` : `exited with code ${String(code)}`),
    );
  });
