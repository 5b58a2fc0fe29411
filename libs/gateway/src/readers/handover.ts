import { closeSync } from 'node:fs';
import { Socket } from 'node:net';
import { ONE_PIECE } from '@coffer/handshakes';
import type { CopyDescriptor } from './copy-descriptor.ts';

/** Shared by both threads: the number of the last connection that the reader thread has taken. */
export type Taken = Float64Array<SharedArrayBuffer>;

export const noneTaken = (): Taken => new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));

/**
 * The descriptors that the main thread has made for one reader thread. Each has one owner, who closes it once: the
 * system gives its number to the next file.
 */
export class Handover {
  readonly #copy: CopyDescriptor;
  readonly #taken: Taken;
  readonly #open = new Map<number, number>();

  constructor(copy: CopyDescriptor, taken: Taken) {
    this.#copy = copy;
    this.#taken = taken;
  }

  /** Descriptors that are not known to be closed. */
  get count(): number {
    return this.#open.size;
  }

  /** @param connection above all former ones. @returns as `CopyDescriptor` */
  give(connection: number, socket: Socket): number | undefined {
    const descriptor = this.#copy(socket);
    if (descriptor !== undefined) this.#open.set(connection, descriptor);
    return descriptor;
  }

  /** The thread has closed it. */
  closed(connection: number): void {
    this.#open.delete(connection);
  }

  /** The thread is gone. Node has closed its sockets; this closes what it never took. */
  end(): void {
    const [last = 0] = this.#taken;
    for (const [connection, descriptor] of this.#open) if (connection > last) closeSync(descriptor);
    this.#open.clear();
  }
}

/** What Node reads at once. */
const READ_BYTES = 64 * 1024;
/** All plain sockets of a thread are read into this. A buffer for each read would cost a fifteenth of a write. */
let readRoom: Buffer | undefined;

/**
 * In the reader thread: makes a descriptor its own. The socket is paused.
 *
 * @param isPlain no TLS will read it. Its pieces may share their memory with others then.
 */
export function takeOver(taken: Taken, connection: number, descriptor: number, isPlain: boolean): Socket {
  // First: a thread that dies here loses a descriptor, which is less harm than to close one twice.
  taken[0] = connection;
  // A socket hands the options of streams on, and `pauseOnCreate` is what servers use for `pauseOnConnect`.
  const options = { fd: descriptor, allowHalfOpen: true, pauseOnCreate: true, highWaterMark: ONE_PIECE };
  if (!isPlain) return new Socket(options);
  const buffer = (readRoom ??= Buffer.alloc(READ_BYTES));
  const callback = (length: number): boolean => {
    const piece = Buffer.allocUnsafe(length);
    buffer.copy(piece, 0, 0, length);
    buffer.fill(0, 0, length);
    socket.emit('data', piece);
    // Node may have begun to read again behind a pause.
    return !socket.isPaused();
  };
  const socket: Socket = new Socket({ ...options, onread: { buffer, callback } });
  return socket;
}
