import { DatabaseFailure } from '../driver/database-driver.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';

/**
 * What PostgreSQL, or the way to it, says of a failure.
 *
 * @param secrets what must not be told
 */
export function textOf(error: unknown, secrets: readonly string[]): string {
  const { message, code, errors, severity } = error as {
    readonly message?: string;
    readonly code?: string;
    readonly severity?: string;
    readonly errors?: readonly Error[];
  };
  // Of a name with several addresses each has its own error.
  const text = message || errors?.map((each) => each.message).join(', ') || code || String(error);
  const told = severity === undefined || code === undefined ? text : `${severity}: ${text} (SQLSTATE ${code})`;
  return withoutSecrets(told, secrets);
}

/** Whether the server said no, and not the way to it. */
export const isRefusal = (error: unknown): boolean => (error as { readonly severity?: unknown }).severity !== undefined;

/**
 * Whether two sessions changed the rights to the same table at once. The server then refuses one of them, in words that
 * it does not translate.
 */
export const isCollision = (error: unknown): boolean =>
  isRefusal(error) && /^tuple concurrently (updated|deleted)$/.test((error as Error).message);

/**
 * Read-only, collisions, resources that have run out, locks, a server that ends, its disk
 * (https://www.postgresql.org/docs/current/errcodes-appendix.html).
 */
const PASSING = /^(?:25006|40|53|55P03|57P|58)/;

/** An error of a statement. @throws never: for `throw failureOf(…)` */
export function failureOf(error: unknown, doing: string, secrets: readonly string[]): DatabaseFailure {
  if (error instanceof DatabaseFailure) return error;
  const isFinal = isRefusal(error) && !PASSING.test(String((error as { readonly code?: unknown }).code));
  return new DatabaseFailure(isFinal ? 'refused' : 'unreachable', `${doing}: ${textOf(error, secrets)}`);
}
