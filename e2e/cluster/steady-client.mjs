/** A client that sends all its writes on one connection, and never retries. */
import { connect } from 'node:net';

export class SteadyClient {
  #socket;
  #headers;
  #heard = Buffer.alloc(0);
  #wake = () => undefined;

  /** @param {string} more lines of the head */
  constructor({ apiPort }, token, more = '') {
    this.#headers = `Host: x\r\nX-Vault-Token: ${token}\r\n${more}`;
    this.#socket = connect({ port: apiPort, host: '127.0.0.1', noDelay: true })
      .on('data', (piece) => {
        this.#heard = Buffer.concat([this.#heard, piece]);
        this.#wake();
      })
      // An error closes it, too.
      .on('error', () => undefined)
      .on('close', () => this.#wake());
  }

  /** The bytes of a POST. @param body a text or bytes go as they are, all else as JSON */
  request(path, body) {
    const bytes = Buffer.from(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body));
    const head = `POST /v1/${path} HTTP/1.1\r\n${this.#headers}Content-Length: ${bytes.length}\r\n\r\n`;
    return Buffer.concat([Buffer.from(head), bytes]);
  }

  /** @returns as `answer` */
  write(path, body) {
    this.send(this.request(path, body));
    return this.answer();
  }

  send(bytes) {
    this.#socket.write(bytes);
  }

  /** @returns {Promise<{status: number, head: string, text: string, data: any}>} status 0: the connection has ended */
  async answer() {
    for (;;) {
      const bodyAt = this.#heard.indexOf('\r\n\r\n') + 4;
      const head = this.#heard.toString('latin1', 0, bodyAt);
      const end = bodyAt + Number(/content-length: (\d+)/i.exec(head)?.[1] ?? 0);
      if (bodyAt >= 4 && this.#heard.length >= end) {
        const text = this.#heard.toString('utf8', bodyAt, end);
        this.#heard = this.#heard.subarray(end);
        return {
          status: Number(head.slice(9, 12)),
          head,
          text,
          data: text[0] === '{' ? JSON.parse(text).data : undefined,
        };
      }
      if (this.#socket.closed) return { status: 0, head: '', text: '' };
      await new Promise((resolve) => (this.#wake = resolve));
    }
  }

  end() {
    this.#socket.destroy();
  }
}
