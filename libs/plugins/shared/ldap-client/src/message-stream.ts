import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/** More than any search for users or groups brings. In bytes, for a connection. */
const RECEIVED_MAX = 64 * 1024 * 1024;

/** Values and what holds them, in the answer to one question: each becomes an object, however few bytes it has. */
const PARTS_MAX = 100_000;

const SEQUENCE = 0x30;
/** Of a tag whose value is made of others. */
const CONSTRUCTED = 0x20;

/**
 * A connection that gives out whole messages, one by one. The library that reads them would wait for the rest of
 * whatever a server sends, and call itself once for each message of a packet.
 */
export class MessageStream extends Duplex {
  /** As a socket has them: the library asks. */
  readonly connecting = false;
  readonly readyState = 'open';
  readonly #socket: Socket;
  #parts: Buffer[] = [];
  #length = 0;
  /** Bytes that the next message takes, as far as its head tells. */
  #needed = 2;
  #partCount = 0;

  constructor(socket: Socket) {
    super({ readableObjectMode: true });
    this.#socket = socket;
    // Before the library listens nobody has asked anything: the first question fails.
    this.on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => {
      if (socket.bytesRead > RECEIVED_MAX) this.destroy(new Error('the LDAP response is too large'));
      else this.#take(bytes);
    });
    socket.on('error', (error) => this.destroy(error));
    socket.on('close', () => this.destroy());
  }

  override _read(): void {
    this.#socket.resume();
  }

  override _write(bytes: Buffer, _encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    // What comes from here on answers another question.
    this.#partCount = 0;
    this.#socket.write(bytes, done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#socket.destroy();
    done(error);
  }

  #take(bytes: Buffer): void {
    this.#parts.push(bytes);
    this.#length += bytes.length;
    if (this.#length < this.#needed) return;
    let left = Buffer.concat(this.#parts, this.#length);
    for (;;) {
      if (left.length > 0 && left[0] !== SEQUENCE) {
        this.destroy(new Error('the server sent an invalid LDAP response'));
        return;
      }
      this.#needed = lengthOf(left);
      if (this.#needed > RECEIVED_MAX) {
        this.destroy(new Error('the LDAP response is too large'));
        return;
      }
      if (left.length < this.#needed) break;
      const message = left.subarray(0, this.#needed);
      this.#partCount += partsIn(message);
      if (this.#partCount > PARTS_MAX) {
        this.destroy(new Error('the LDAP response has too many values'));
        return;
      }
      this.push(message);
      left = left.subarray(this.#needed);
    }
    this.#parts = [left];
    this.#length = left.length;
  }
}

/** Of a whole message; it is no use to count more than there may be. */
function partsIn(message: Buffer): number {
  let count = 0;
  for (let at = 0; at < message.length && count <= PARTS_MAX; count++) {
    const isConstructed = ((message[at] ?? 0) & CONSTRUCTED) !== 0;
    const part = message.subarray(at);
    at += isConstructed ? headLengthOf(part) : lengthOf(part);
  }
  return count;
}

const headLengthOf = (bytes: Buffer): number => {
  const first = bytes[1] ?? 0;
  return first < 0x80 ? 2 : 2 + (first & 0x7f);
};

/** The length of a message with its head, by the rules of BER; one more than there is where the head is not whole. */
export function lengthOf(bytes: Buffer): number {
  const first = bytes[1];
  if (first === undefined) return 2;
  if (first < 0x80) return 2 + first;
  const count = first & 0x7f;
  if (count === 0 || count > 6) return Number.POSITIVE_INFINITY;
  if (bytes.length < 2 + count) return 2 + count;
  return 2 + count + bytes.readUIntBE(2, count);
}
