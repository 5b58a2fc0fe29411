import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

type Done = (error?: Error | null) => void;

/**
 * Stands for a connection that takes several steps to open, and buffers writes until then. An agent that gets its
 * socket late, by a callback, neither counts it against `maxSockets` nor lets a request be aborted while it waits.
 */
export class PendingSocket extends Duplex {
  readonly #opening = new AbortController();
  readonly #waiting: ((socket: Socket) => void)[] = [];
  #socket: Socket | undefined;
  /** As `net.Socket` has it: HTTP clients wait for `connect` before they start their idle timers. */
  connecting = true;

  /** @param open gets a signal that is aborted when this socket is destroyed */
  constructor(open: (signal: AbortSignal) => Promise<Socket>) {
    super({ allowHalfOpen: false });
    open(this.#opening.signal).then(
      (socket) => this.#attach(socket),
      (error: unknown) => this.destroy(error as Error),
    );
  }

  get remoteAddress(): string | undefined {
    return this.#socket?.remoteAddress;
  }

  #attach(socket: Socket): void {
    socket.on('error', (error) => this.destroy(error));
    if (this.destroyed) return void socket.destroy();
    this.#socket = socket;
    this.connecting = false;
    socket.on('data', (chunk: Buffer) => this.push(chunk) || socket.pause());
    socket.on('end', () => this.push(null));
    // After a clean end, buffered data is still to be read.
    socket.on('close', () => socket.readableEnded || this.destroy());
    socket.on('timeout', () => this.emit('timeout'));
    socket.resume();
    for (const action of this.#waiting.splice(0)) action(socket);
    this.emit('connect');
  }

  #whenOpen(action: (socket: Socket) => void): this {
    if (this.#socket) action(this.#socket);
    else this.#waiting.push(action);
    return this;
  }

  setTimeout(timeoutMs: number, onTimeout?: () => void): this {
    if (onTimeout) this[timeoutMs === 0 ? 'off' : 'once']('timeout', onTimeout);
    return this.#whenOpen((socket) => socket.setTimeout(timeoutMs));
  }

  setNoDelay(noDelay?: boolean): this {
    return this.#whenOpen((socket) => socket.setNoDelay(noDelay));
  }

  setKeepAlive(enable?: boolean, delayMs?: number): this {
    return this.#whenOpen((socket) => socket.setKeepAlive(enable, delayMs));
  }

  ref(): this {
    return this.#whenOpen((socket) => socket.ref());
  }

  unref(): this {
    return this.#whenOpen((socket) => socket.unref());
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  override _read(): void {
    this.#socket?.resume();
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: Done): void {
    this.#whenOpen((socket) => socket.write(chunk, done));
  }

  override _final(done: Done): void {
    this.#whenOpen((socket) => socket.end(() => done()));
  }

  override _destroy(error: Error | null, done: Done): void {
    if (this.#socket) this.#socket.destroy();
    else this.#opening.abort();
    done(error);
  }
}
