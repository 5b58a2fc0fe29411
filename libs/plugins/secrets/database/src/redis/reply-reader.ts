/** The first line of an answer says all that is asked here. */
export interface Reply {
  readonly kind: 'text' | 'error' | 'number' | 'nothing' | 'list';
  /** Empty for what is longer than a line. */
  readonly text: string;
}

/** Far more than a server says of a user. */
const ANSWER_BYTES_MAX = 1024 * 1024;
const LINE_BYTES_MAX = 8192;

const LINE_END = '\r\n';

/**
 * Reads answers in RESP 2 (https://redis.io/docs/latest/develop/reference/protocol-spec/) piece by piece. Each byte is
 * looked at once, since who writes a connection names the server.
 */
export class ReplyReader {
  #line = '';
  #reply: Reply | undefined;
  /** Lines that are still to come: of the answer itself, and of what is in a list. */
  #left = 1;
  /** Bytes of a long text that nobody reads. */
  #skipped = 0;
  #bytes = 0;

  /** @returns the answer once it is there as a whole. @throws Error for what is no answer, or too long */
  read(data: Uint8Array): Reply | undefined {
    this.#bytes += data.length;
    if (this.#bytes > ANSWER_BYTES_MAX)
      throw new Error(`the server's response is larger than ${String(ANSWER_BYTES_MAX)} bytes`);
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
    for (let at = 0; at < bytes.length && !this.#isWhole;)
      at = this.#skipped > 0 ? this.#skip(bytes, at) : this.#readLine(bytes, at);
    if (!this.#isWhole) return undefined;
    const reply = this.#reply;
    this.#reply = undefined;
    this.#left = 1;
    this.#bytes = 0;
    return reply;
  }

  get #isWhole(): boolean {
    return this.#left === 0 && this.#skipped === 0;
  }

  #skip(bytes: Buffer, at: number): number {
    const count = Math.min(this.#skipped, bytes.length - at);
    this.#skipped -= count;
    return at + count;
  }

  #readLine(bytes: Buffer, at: number): number {
    const end = bytes.indexOf('\n', at);
    const next = end === -1 ? bytes.length : end + 1;
    this.#line += bytes.toString('utf8', at, next);
    if (this.#line.length > LINE_BYTES_MAX) throw new Error("the server's response has an unterminated line");
    if (this.#line.endsWith(LINE_END)) {
      this.#take(this.#line.slice(0, -LINE_END.length));
      this.#line = '';
    }
    return next;
  }

  #take(line: string): void {
    this.#left--;
    const [sign = '', text] = [line[0], line.slice(1)];
    const reply = this.#replyOf(sign, text);
    this.#reply ??= reply;
  }

  #replyOf(sign: string, text: string): Reply {
    if (sign === '+') return { kind: 'text', text };
    if (sign === '-') return { kind: 'error', text };
    const count = /^-?\d{1,15}$/.test(text) ? Number(text) : undefined;
    if (count === undefined || !':$*'.includes(sign))
      throw new Error("the server's response is not in the Redis protocol");
    if (sign === ':') return { kind: 'number', text };
    if (count < 0) return { kind: 'nothing', text: '' };
    if (sign === '*') {
      this.#left += count;
      return { kind: 'list', text: '' };
    }
    this.#skipped = count + LINE_END.length;
    return { kind: 'text', text: '' };
  }
}
