import { closeSync, writeSync } from 'node:fs';
import { SerialQueue } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { AuditDevice, AuditDeviceContext } from '@coffer/sdk';
import type { SyslogOptions } from './syslog-options.ts';
import { openDatagram, untilWritable } from '@coffer/unix-datagram';

/** Where Linux's system logs listen. */
const SYSTEM_LOG = '/dev/log';
const SEVERITY_INFO = 6;
/** How long a full queue of the system log is waited for, in milliseconds. */
const FULL_MS_MAX = 2_000;

const codeOf = (error: unknown): unknown =>
  typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const twoDigits = (number: number): string => String(number).padStart(2, '0');

/** Local time as in RFC 3164, section 4.1.2: "Jan  2 15:04:05". */
function stamp(ms: number): string {
  const date = new Date(ms);
  const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(':');
  return `${MONTHS[date.getMonth()] ?? ''} ${String(date.getDate()).padStart(2)} ${time}`;
}

/** Sends each line to the system log of the machine, one after the other. */
export class SyslogDevice implements AuditDevice {
  readonly #options: SyslogOptions;
  readonly #context: AuditDeviceContext;
  readonly #path: string;
  #socket: number | undefined;
  readonly #turns = new SerialQueue();
  /** Since when the system log takes nothing, by the monotonic clock. */
  #fullSinceMs: number | undefined;

  private constructor(options: SyslogOptions, context: AuditDeviceContext, path: string) {
    this.#options = options;
    this.#context = context;
    this.#path = path;
  }

  /** @throws RequestError where no system log listens */
  static open(options: SyslogOptions, context: AuditDeviceContext, path = SYSTEM_LOG): SyslogDevice {
    const device = new SyslogDevice(options, context, path);
    try {
      device.#socket = openDatagram(path, 'connect');
    } catch (error) {
      if (codeOf(error) === 'ENOTSUP')
        throw badRequest('the syslog audit device needs Linux: use a file or socket device');
      throw badRequest(
        `no syslog daemon is listening at ${path} (${String(codeOf(error))}): start one, such as rsyslogd`,
      );
    }
    return device;
  }

  write(line: string): Promise<void> {
    return this.#turns.take(() => this.#deliver(line));
  }

  /** Only the first line waits for a queue that is full; those after it fail at once, until there is room. */
  async #deliver(line: string): Promise<void> {
    const { clock } = this.#context;
    const priority = this.#options.facility * 8 + SEVERITY_INFO;
    const text = `<${String(priority)}>${stamp(clock.nowMs())} ${this.#options.tag}[${String(process.pid)}]: ${line}`;
    while (!this.#send(text)) {
      this.#fullSinceMs ??= clock.monotonicMs();
      const fullMs = clock.monotonicMs() - this.#fullSinceMs;
      if (fullMs >= FULL_MS_MAX) throw new Error(`write to syslog timed out after ${String(FULL_MS_MAX / 1000)} s`);
      // Often: Linux lets 10 lines wait (`net.unix.max_dgram_qlen`).
      if (this.#socket !== undefined) await untilWritable(this.#socket, Math.ceil(FULL_MS_MAX - fullMs));
    }
    this.#fullSinceMs = undefined;
  }

  /** @returns false while the queue of the system log is full */
  #send(text: string): boolean {
    if (this.#socket !== undefined) {
      try {
        return sendTo(this.#socket, text);
      } catch (error) {
        // One that was started anew has another socket.
        this.#context.log.debug('reopening the syslog socket', { error });
        this.#closeSocket();
      }
    }
    this.#socket = openDatagram(this.#path, 'connect');
    return sendTo(this.#socket, text);
  }

  #closeSocket(): void {
    if (this.#socket !== undefined) closeSync(this.#socket);
    this.#socket = undefined;
  }

  /** The next line opens the socket anew. */
  reopen(): Promise<void> {
    this.#closeSocket();
    return Promise.resolve();
  }

  close(): Promise<void> {
    return this.#turns.take(() => this.reopen());
  }
}

function sendTo(socket: number, text: string): boolean {
  try {
    writeSync(socket, text);
    return true;
  } catch (error) {
    if (codeOf(error) === 'EAGAIN') return false;
    throw error;
  }
}
