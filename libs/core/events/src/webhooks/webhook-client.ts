import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { signatureHeaders } from './signature.ts';
import type { Webhook } from './webhook.ts';

/** How long a receiver has for an answer, in milliseconds. */
const ANSWER_MS_MAX = 15_000;
/** Of which nothing is read but that it came. */
const ANSWER_BYTES_MAX = 64 * 1024;

/** Sends messages to one receiver. */
export class WebhookClient {
  readonly #webhook: Webhook;
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #http: HttpClient;

  /** @param allowedAddresses blocks of private addresses at which it may be; all others are refused */
  constructor(webhook: Webhook, allowedAddresses: readonly string[], clock: Pick<Clock, 'nowMs'>) {
    this.#webhook = webhook;
    this.#clock = clock;
    this.#http = httpClient({
      caPem: webhook.caPem,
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
  async send(id: string, body: Uint8Array, signal: AbortSignal): Promise<void> {
    const { url, secret } = this.#webhook;
    const signature = signatureHeaders(secret, id, this.#clock.nowMs(), body);
    const headers = { 'content-type': 'application/json', 'user-agent': 'coffer', ...signature };
    const { status } = await this.#http.send({ url, method: 'POST', headers, body, signal });
    if (status < 200 || status > 299)
      throw new RequestError('outside-failed', `the receiver responded with status ${String(status)}: expected 2xx`);
  }

  close(): void {
    this.#http.close();
  }
}
