import type { Socket } from 'node:net';
import type { Client } from 'pg';

/** Far more than a server says of a change, warnings for each of its tables included. */
const BYTES_MAX = 16 * 1024 * 1024;
/** Messages, and values of rows: each becomes an object, however few bytes it has. */
const PARTS_MAX = 100_000;

interface Message {
  readonly name: string;
  readonly fieldCount?: number;
}

/** What the client library reads from. */
export interface Wire {
  /** Another one as soon as TLS has begun. */
  readonly stream: Socket;
  on(event: 'message', listener: (message: Message) => void): void;
  on(event: 'sslconnect', listener: () => void): void;
  removeAllListeners(event: string): void;
}

export const wireOf = (client: Client): Wire => (client as Client & { readonly connection: Wire }).connection;

/**
 * Ends a session whose server answers without end: the client library keeps all of an answer in memory. Who writes a
 * connection names the server, which may be no database at all.
 */
export class AnswerLimit {
  readonly #wire: Wire;
  #bytes = 0;
  #parts = 0;
  #columns = 0;
  #isProved = false;

  /** @param client that is not connected yet */
  constructor(client: Client, { hasTls }: { readonly hasTls: boolean }) {
    this.#wire = wireOf(client);
    const count = (): void => void this.#wire.stream.on('data', (bytes: Buffer) => this.#countBytes(bytes.length));
    if (hasTls) this.#wire.on('sslconnect', count);
    else count();
    this.#wire.on('message', (message) => this.#countParts(message));
  }

  /** From here on it is another answer. */
  beginAnew(): void {
    this.#bytes = 0;
    this.#parts = 0;
  }

  #countBytes(length: number): void {
    this.#bytes += length;
    if (this.#bytes > BYTES_MAX) this.#end(`${String(BYTES_MAX)} bytes`);
  }

  #countParts({ name, fieldCount = 0 }: Message): void {
    // Each has the password hashed thousands of times.
    if (name === 'authenticationSASLContinue') {
      if (this.#isProved) this.#end('one authentication request');
      this.#isProved = true;
    }
    if (name === 'rowDescription') this.#columns = fieldCount;
    // A row has an entry for each column that was announced, even if it brings none.
    this.#parts += 1 + (name === 'dataRow' ? Math.max(fieldCount, this.#columns) : fieldCount);
    if (this.#parts > PARTS_MAX) this.#end(`${String(PARTS_MAX)} messages and values`);
  }

  #end(limit: string): void {
    // What has arrived already is read to its end.
    for (const event of ['rowDescription', 'dataRow', 'commandComplete', 'authenticationSASLContinue'])
      this.#wire.removeAllListeners(event);
    this.#wire.stream.destroy(new Error(`the server's response has more than ${limit}`));
  }
}
