import { messageOf } from '@coffer/kernel';
import { MongoServerError } from 'mongodb';
import { DatabaseFailure } from '../driver/database-driver.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';

/** Of https://www.mongodb.com/docs/manual/reference/error-codes/. */
export const CODES = { userNotFound: 11, authenticationFailed: 18 } as const;

/** Network errors between members, timeouts, unmet write concerns, shutdowns, elections, and a full disk. */
const TRANSIENT = new Set([
  6, 7, 24, 46, 50, 64, 79, 89, 91, 100, 133, 189, 262, 9001, 10_107, 11_600, 11_601, 11_602, 13_435, 13_436, 14_031,
]);

/** The code of an error that the server sent; undefined for one of the network. */
export const codeOf = (error: unknown): number | undefined =>
  error instanceof MongoServerError && typeof error.code === 'number' ? error.code : undefined;

/** `(UserNotFound) User a@admin not found`. */
export const textOf = (error: unknown): string =>
  error instanceof MongoServerError && error.codeName ? `(${error.codeName}) ${error.message}` : messageOf(error);

/** An error of a command. */
export function failureOf(error: unknown, action: string, secrets: readonly string[]): DatabaseFailure {
  if (error instanceof DatabaseFailure) return error;
  const code = codeOf(error);
  const kind = code === undefined || TRANSIENT.has(code) ? 'unreachable' : 'refused';
  return new DatabaseFailure(kind, `failed to ${action}: ${withoutSecrets(textOf(error), secrets)}`);
}
