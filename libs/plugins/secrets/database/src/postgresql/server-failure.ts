import { messageOf } from '@coffer/kernel';
import { DatabaseFailure } from '../driver/database-driver.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';

const DEPENDENT_OBJECTS = '2BP01';

/**
 * What PostgreSQL, or the way to it, says of a failure.
 *
 * @param secrets what must not be told
 */
export function textOf(error: unknown, secrets: readonly string[]): string {
  const { code, detail, severity } = error as {
    readonly code?: string;
    readonly detail?: string;
    readonly severity?: string;
  };
  // Other details can quote rows.
  const objects = code === DEPENDENT_OBJECTS && detail !== undefined ? `: ${detail.replaceAll('\n', '; ')}` : '';
  const text = messageOf(error) + objects;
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
