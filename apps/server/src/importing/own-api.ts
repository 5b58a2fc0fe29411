import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { ImportPerson } from '@coffer/core-system';
import type { Log } from '@coffer/kernel';

/** What answers requests to the API. */
export interface ApiFront {
  handle(message: IncomingMessage, response: ServerResponse): void;
  /** Whether a token is good. */
  isKnown(person: ImportPerson): Promise<boolean>;
}

/**
 * The API for the process that works on an import: at a socket that only the server's user can open. Whoever asks there
 * asks as the person who wants the import, so the process has no token of this cluster.
 */
export class OwnApi {
  readonly #server: Server;
  person: ImportPerson;

  /** @param refused is called where the person's token is not good any more */
  constructor(front: ApiFront, person: ImportPerson, log: Log, refused: () => void) {
    this.person = person;
    this.#server = createServer({ keepAliveTimeout: 0, requestTimeout: 0 }, (message, response) => {
      message.headers['x-vault-token'] = this.person.token.reveal();
      const { remoteAddress: value } = this.person;
      Object.defineProperty(message.socket, 'remoteAddress', { value, configurable: true });
      response.once('finish', () => {
        if (response.statusCode !== 403) return;
        front.isKnown(this.person).then(
          (isKnown) => isKnown || refused(),
          (error: unknown) => log.warn('failed to validate the token of an import', { error }),
        );
      });
      front.handle(message, response);
    });
  }

  /** @throws NodeJS.ErrnoException */
  listen(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen(path, resolve);
    });
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
