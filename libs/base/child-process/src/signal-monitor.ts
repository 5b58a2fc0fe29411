import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as delay, setImmediate } from 'node:timers/promises';
import { isWindows, systemClock } from '@coffer/kernel';
import { processTable } from './process-table.ts';
import { CAUGHT_SIGNALS, isFromTerminal } from './signals.ts';

/** Whether a process has received a signal. */
export type Recipients = (pid: number) => boolean;

/** systemd signals the main process first, and then the others one by one. */
const SENDER_MS = 100;
/** A sentinel that takes longer has been suspended, and an older report is of a signal that this process never got. */
const REPORT_MS_MAX = 3000;

/** Prints each signal's name, and echoes empty lines. A signal makes `read` fail, as the end of the input does. */
const SCRIPT = `for s; do trap "echo SIG$s; again=1" $s; done
while again=; read -r line && echo || [ "$again" ]; do :; done`;

/** An idle shell that reports the signals it gets. It ends with its input, so it cannot outlive this process. */
class Sentinel {
  readonly #shell: ChildProcess;
  readonly #reportedAtMs = new Map<string, number>();
  readonly #waiting: (() => void)[] = [];
  #hasEnded = false;

  constructor(detached: boolean) {
    const args = ['-c', SCRIPT, 'sh', ...CAUGHT_SIGNALS.map((signal) => signal.slice('SIG'.length))];
    const shell = spawn('/bin/sh', args, { detached, cwd: '/', env: {}, stdio: ['pipe', 'pipe', 'ignore'] });
    this.#shell = shell;
    createInterface(shell.stdout).on('line', (line) => {
      if (line) this.#reportedAtMs.set(line, systemClock.monotonicMs());
      else this.#waiting.shift()?.();
    });
    for (const emitter of [shell, shell.stdin]) emitter.on('error', () => (this.#hasEnded = true));
    shell.once('close', (_, signal) => {
      // It arrived before the traps were set.
      if (signal) this.#reportedAtMs.set(signal, systemClock.monotonicMs());
      this.#hasEnded = true;
      for (const resume of this.#waiting.splice(0)) resume();
    });
  }

  /** The shell runs pending traps before it echoes, so however slow it is, all its reports are in afterwards. */
  async flush(): Promise<void> {
    if (this.#hasEnded) return;
    const echoed = new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#shell.stdin?.write('\n');
    await Promise.race([echoed, delay(REPORT_MS_MAX, undefined, { ref: false })]);
  }

  /** Each report counts once. @returns undefined if there is no shell to tell */
  takeReport(signal: NodeJS.Signals, sinceMs: number): boolean | undefined {
    const isReported = (this.#reportedAtMs.get(signal) ?? -Infinity) >= sinceMs;
    this.#reportedAtMs.delete(signal);
    return isReported || (this.#hasEnded ? undefined : false);
  }

  close(): void {
    this.#shell.kill('SIGKILL');
  }
}

/**
 * Tells which other processes a signal has reached, so that a supervisor does not repeat it. The system does not say
 * whether a signal went to one process, its group or a whole service, so one sentinel waits in the group, and one
 * outside. Create it after the child: a signal in between is then repeated rather than lost.
 */
export class SignalMonitor {
  readonly #sentinels = isWindows ? [] : [new Sentinel(false), new Sentinel(true)];
  readonly #pending = new Map<NodeJS.Signals, Promise<Recipients>>();
  readonly #waitForSender: () => Promise<unknown>;

  constructor(waitForSender = (): Promise<unknown> => delay(SENDER_MS)) {
    this.#waitForSender = waitForSender;
  }

  /** Call it when the signal arrives. Overlapping calls share a result: `timeout` signals a process, then its group. */
  recipientsOf(signal: NodeJS.Signals): Promise<Recipients> {
    const earlier = this.#pending.get(signal);
    // The system would merge signals that are forwarded at the same moment.
    if (earlier) return Promise.all([earlier, this.#waitForSender()]).then(([recipients]) => recipients);
    const pending = this.#find(signal).finally(() => this.#pending.delete(signal));
    this.#pending.set(signal, pending);
    return pending;
  }

  close(): void {
    for (const sentinel of this.#sentinels) sentinel.close();
  }

  async #find(signal: NodeJS.Signals): Promise<Recipients> {
    if (isWindows) return () => false;
    const sinceMs = systemClock.monotonicMs() - REPORT_MS_MAX;
    await this.#waitForSender();
    await Promise.all(this.#sentinels.map((sentinel) => sentinel.flush()));
    // Node handles signals after input, and a repeated signal that has been reported must share this result.
    await setImmediate();
    const [inGroup, outside] = this.#sentinels.map((sentinel) => sentinel.takeReport(signal, sinceMs));
    if (outside) return () => true;
    if (!(inGroup ?? isFromTerminal(signal))) return () => false;
    const groups = new Map(processTable().map(({ pid, groupId }) => [pid, groupId]));
    return (pid) => groups.get(pid) === groups.get(process.pid);
  }
}
