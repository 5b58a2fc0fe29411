import { refuseLargeJson } from '@coffer/sdk';
import { DatabaseFailure } from '../driver/database-driver.ts';

export const invalid = (field: string, text: string): DatabaseFailure =>
  new DatabaseFailure('settings', `${field}: ${text}`);

/** Keys match in any case, as in Go. @throws DatabaseFailure `settings` for another type or an unknown key */
export function objectWith<K extends string>(
  field: string,
  value: unknown,
  keys: readonly K[],
  { allowsOthers = false } = {},
): Partial<Record<K, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalid(field, `expected a JSON object with ${keys.join(', ')}`);
  const found: Partial<Record<K, unknown>> = {};
  for (const [name, member] of Object.entries(value)) {
    const key = keys.find((each) => each.toLowerCase() === name.toLowerCase());
    if (key === undefined && allowsOthers) continue;
    if (key === undefined) throw invalid(field, `unknown key ${JSON.stringify(name)}: expected ${keys.join(', ')}`);
    if (member !== null) found[key] = member;
  }
  return found;
}

/** @throws DatabaseFailure `settings` */
export function parseObject<K extends string>(
  field: string,
  text: string,
  keys: readonly K[],
  { allowsOthers = false } = {},
): Partial<Record<K, unknown>> {
  refuseLargeJson(text);
  try {
    return objectWith(field, JSON.parse(text), keys, { allowsOthers });
  } catch (error) {
    if (error instanceof SyntaxError) throw invalid(field, `invalid JSON: expected an object with ${keys.join(', ')}`);
    throw error;
  }
}
