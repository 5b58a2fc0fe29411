import { once } from 'node:events';
import { connect } from 'node:net';
import type { NetConnectOpts, Socket } from 'node:net';
import type { Log } from '@coffer/kernel';
import { lookupOutside } from '@coffer/sdk';
import { ReceiverHangs } from './connection.ts';
import type { Connection } from './connection.ts';

/** After so long without a line, the machine asks whether the receiver is still there, in milliseconds. */
const KEEP_ALIVE_MS = 15_000;

/** TCP, or a stream socket in the file system. */
export class StreamConnection implements Connection {
  readonly #socket: Socket;

  private constructor(socket: Socket) {
    this.#socket = socket;
  }

  /** @throws ReceiverHangs; Error with the `code` of the system, such as `ECONNREFUSED` */
  static async open(target: NetConnectOpts, timeoutMs: number, log: Log): Promise<StreamConnection> {
    const socket = connect({
      ...target,
      lookup: lookupOutside,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_MS,
    });
    // Ends the connection with all that waits in it: nothing may pile up behind a receiver that hangs.
    // A function that is given to `setTimeout` would be used up by the first rest.
    socket.setTimeout(timeoutMs).on('timeout', () => {
      if (socket.connecting || socket.writableLength > 0) socket.destroy(new ReceiverHangs(timeoutMs));
    });
    socket.once('connect', () => {
      socket.on('error', (error) => log.warn('the connection to the audit socket failed', { error }));
      socket.once('end', () => log.warn('the receiver closed the audit socket; it may have missed the last entries'));
    });
    await once(socket, 'connect');
    // An end is only noticed while somebody reads.
    socket.resume();
    return new StreamConnection(socket);
  }

  get open(): boolean {
    return this.#socket.writable;
  }

  send(line: string): Promise<void> {
    const socket = this.#socket;
    return new Promise((resolve, reject) => {
      socket.write(`${line}\n`, (error) => {
        // The write that was under way is only said to be cancelled: why is the connection's to tell.
        const failure = socket.errored ?? error;
        if (failure) reject(failure);
        else resolve();
      });
    });
  }

  async end(): Promise<void> {
    if (this.#socket.closed) return;
    const closed = new Promise((resolve) => this.#socket.once('close', resolve));
    this.#socket.destroySoon();
    await closed;
  }
}
