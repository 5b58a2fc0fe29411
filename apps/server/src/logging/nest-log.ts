import type { LoggerService } from '@nestjs/common';
import type { Log } from '@coffer/kernel';

/** What Nest says, in the server's log: above all, errors of providers that do not end well. */
export class NestLog implements LoggerService {
  readonly #log: Log;

  constructor(log: Log) {
    this.#log = log;
  }

  log(message: unknown): void {
    this.#log.trace(String(message));
  }

  warn(message: unknown): void {
    this.#log.warn(String(message));
  }

  error(message: unknown): void {
    if (message instanceof Error) this.#log.error('a server component failed', { error: message });
    else this.#log.error(String(message));
  }
}
