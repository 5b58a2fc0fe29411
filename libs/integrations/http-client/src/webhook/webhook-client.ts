import type { Clock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { httpClient } from '../http-client.ts';
import type { HttpAnswer, HttpClient } from '../http-client.ts';
import { signatureHeaders } from './signature.ts';

/** A server that gets signed messages. */
export interface Receiver {
  readonly url: string;
  /** `whsec_` and the key in base64 (Standard Webhooks). */
  readonly secret: string;
  /** Certificates of the authorities that its server may have, in PEM; '' for those of the system. */
  readonly caPem: string;
}

/** How long a receiver has for an answer, in milliseconds. */
const ANSWER_MS_MAX = 15_000;
const ANSWER_BYTES_MAX = 64 * 1024;

/** Sends messages to one receiver. */
export class WebhookClient {
  readonly #receiver: Receiver;
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #http: HttpClient;

  /** @param allowedAddresses blocks of private addresses at which it may be; all others are refused */
  constructor(receiver: Receiver, allowedAddresses: readonly string[], clock: Pick<Clock, 'nowMs'>) {
    this.#receiver = receiver;
    this.#clock = clock;
    this.#http = httpClient({
      caPem: receiver.caPem,
      timeoutMs: ANSWER_MS_MAX,
      answerBytesMax: ANSWER_BYTES_MAX,
      publicBut: allowedAddresses,
    });
  }

  /**
   * Resolves when the receiver has taken the message: by a status of 2xx, as Standard Webhooks has it.
   *
   * @throws RequestError `outside-failed` that says what it answered, or why it cannot be reached
   */
  async send(id: string, body: Uint8Array, signal: AbortSignal): Promise<HttpAnswer> {
    const { url, secret } = this.#receiver;
    const signature = signatureHeaders(secret, id, this.#clock.nowMs(), body);
    const headers = { 'content-type': 'application/json', 'user-agent': 'coffer', ...signature };
    const response = await this.#http.send({ url, method: 'POST', headers, body, signal });
    const { status } = response;
    if (status < 200 || status > 299)
      throw new RequestError('outside-failed', `the receiver responded with status ${String(status)}: expected 2xx`);
    return response;
  }

  close(): void {
    this.#http.close();
  }
}
