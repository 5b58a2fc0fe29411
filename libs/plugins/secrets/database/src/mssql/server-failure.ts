import { messageOf } from '@coffer/kernel';
import { DatabaseFailure } from '../driver/database-driver.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';

export const NUMBERS = { noSuchSession: 6106, noSuchPrincipal: 15_151, loginFailed: 18_456 } as const;

/** Read-only replicas and databases, deadlocks, lock timeouts, and the failovers and limits of Azure SQL. */
const TRANSIENT = new Set([976, 978, 1205, 1222, 3906, 10_928, 10_929, 40_197, 40_501, 40_613, 49_918, 49_919, 49_920]);
/** From this severity on, the fault is the server's. */
const SEVERITY_OF_SERVER = 17;

export interface ServerMessage {
  readonly number: number;
  readonly class: number;
  readonly message: string;
}

/** The errors that the server sent for one request. */
export class ServerError extends Error {
  readonly #messages: readonly ServerMessage[];

  constructor(messages: readonly ServerMessage[]) {
    super(`mssql: ${messages.map(({ message }) => message).join(' ')}`);
    this.#messages = messages;
  }

  static isOnly(error: unknown, number: number): boolean {
    return error instanceof ServerError && error.#messages.every((message) => message.number === number);
  }

  get isTransient(): boolean {
    return this.#messages.some((message) => TRANSIENT.has(message.number) || message.class >= SEVERITY_OF_SERVER);
  }
}

/** The text of an error. One of syntax quotes the statement, where a password is escaped. */
export const textOf = (error: unknown, secrets: readonly string[]): string =>
  withoutSecrets(
    messageOf(error),
    secrets.flatMap((secret) => [secret.replaceAll("'", "''"), secret]),
  );

/** An error of a statement. */
export function failureOf(error: unknown, secrets: readonly string[]): DatabaseFailure {
  if (error instanceof DatabaseFailure) return error;
  const kind = error instanceof ServerError && !error.isTransient ? 'refused' : 'unreachable';
  return new DatabaseFailure(kind, `failed to execute query: ${textOf(error, secrets)}`);
}
