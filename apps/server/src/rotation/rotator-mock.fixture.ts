import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export const SIGNING_SECRET = `whsec_${Buffer.alloc(32, 7).toString('base64')}`;

export interface Message {
  readonly action: 'create' | 'test' | 'revoke';
  readonly id: string;
  readonly namespace: string;
  readonly path: string;
  readonly keys: readonly string[];
  readonly values?: Readonly<Record<string, string>>;
}

/** An endpoint together with its provider, as the manual's protocol describes it. */
export class RotatorMock {
  /** The valid keys, by ID. */
  readonly keys = new Map<string, Readonly<Record<string, string>>>();
  readonly messages: Message[] = [];
  secret = SIGNING_SECRET;
  /** Runs after the action has taken effect, except for `revoke`. If it returns true, it has sent the response. */
  intercept: (message: Message, response: ServerResponse) => unknown = () => false;
  readonly #server = createServer((request, response) => void this.#serve(request, response));
  #created = 0;

  static async start(): Promise<RotatorMock> {
    const mock = new RotatorMock();
    await once(mock.#server.listen(0, '127.0.0.1'), 'listening');
    return mock;
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}/rotate`;
  }

  get ids(): string[] {
    return [...this.keys.keys()];
  }

  /** The fields that set a rotation of the key `KEY` through this endpoint. */
  get settings() {
    const schedule = { keys: 'KEY', period: '720h', overlap: '24h' };
    return { ...schedule, url: this.url, secret: SIGNING_SECRET, allowed_internal_addresses: '127.0.0.1' };
  }

  /** Makes these actions fail with 500, and no others. */
  fail(...actions: readonly Message['action'][]): void {
    this.intercept = ({ action }, response) => actions.includes(action) && response.writeHead(500).end('canary');
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await text(request);
    const { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': signature } = request.headers;
    const hmac = createHmac('sha256', Buffer.from(this.secret.slice('whsec_'.length), 'base64'));
    if (signature !== `v1,${hmac.update(`${String(id)}.${String(timestamp)}.${body}`).digest('base64')}`)
      return void response.writeHead(401).end();

    const message = JSON.parse(body) as Message;
    this.messages.push(message);
    if (message.action === 'create') {
      const entries = message.keys.map((key) => [key, `canary-${key}-${String(++this.#created)}`] as const);
      this.keys.set(message.id, Object.fromEntries(entries));
    }
    if (await this.intercept(message, response)) return;
    if (message.action === 'revoke') this.keys.delete(message.id);
    const values = this.keys.get(message.id);
    const isRejected = message.action === 'test' && JSON.stringify(values) !== JSON.stringify(message.values);
    response.writeHead(isRejected ? 422 : 200).end(message.action === 'create' ? JSON.stringify({ values }) : '');
  }
}
