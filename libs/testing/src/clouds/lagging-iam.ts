import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { NO_IDLE_TIMEOUT } from '../no-idle-timeout.ts';

/** Stands before moto, which accepts every key, and rejects new keys as IAM does until they have propagated. */
export class LaggingIam {
  /** The error code for a request that is signed with an access key; undefined lets it through. */
  rejects: (accessKey: string) => 'InvalidClientTokenId' | 'AccessDenied' | undefined = () => undefined;
  readonly #server: Server;

  constructor(motoUrl: string) {
    this.#server = createServer(NO_IDLE_TIMEOUT, (request, response) => {
      const { method, headers, url = '/' } = request;
      const code = this.rejects(/Credential=(\w+)/.exec(headers.authorization ?? '')?.[1] ?? '');
      if (code !== undefined) {
        const error = `<Error><Type>Sender</Type><Code>${code}</Code><Message>rejected</Message></Error>`;
        response.writeHead(403).end(`<ErrorResponse>${error}</ErrorResponse>`);
        return;
      }
      const forwarded = forward(motoUrl + url, { method, headers }, (answer) => {
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
      });
      request.pipe(forwarded.on('error', (error) => response.destroy(error)));
    });
  }

  /** @returns its URL */
  async open(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
