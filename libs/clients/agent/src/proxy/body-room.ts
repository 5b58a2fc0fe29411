import type { IncomingMessage } from 'node:http';
import { Refusal } from './refusal.ts';

const BODY_BYTES_MAX = 32 * 1024 * 1024;
const ALL_BYTES_MAX = 128 * 1024 * 1024;

/** The memory for all bodies that an agent holds at the same time, of requests and of answers. */
export class BodyRoom {
  #free: number;

  constructor(bytes = ALL_BYTES_MAX) {
    this.#free = bytes;
  }

  /** Runs what has to read bodies, and frees their memory at its end. `work` gets the function that reads one. */
  async use<T>(work: (read: (message: IncomingMessage) => Promise<Buffer>) => Promise<T>): Promise<T> {
    let held = 0;
    const read = async (message: IncomingMessage): Promise<Buffer> => {
      const chunks: Buffer[] = [];
      let length = 0;
      for await (const chunk of message as AsyncIterable<Buffer>) {
        length += chunk.length;
        if (length > BODY_BYTES_MAX)
          throw new Refusal(413, `expected a body of at most ${String(BODY_BYTES_MAX)} bytes`);
        if (chunk.length > this.#free) throw new Refusal(503, 'too many request bodies are being buffered: try again');
        this.#free -= chunk.length;
        held += chunk.length;
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    };
    try {
      return await work(read);
    } finally {
      this.#free += held;
    }
  }
}
