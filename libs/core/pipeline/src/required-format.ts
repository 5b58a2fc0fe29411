import { RequestError, coerce, isLeftOut, policyText } from '@coffer/sdk';
import type { Field, FormatRule, JsonObject, PathDeclaration, Request, SinceFormat } from '@coffer/sdk';

/** A feature that a request uses. */
export interface RequiredFormat {
  readonly format: number;
  /** For errors: `the field "name"`. */
  readonly name: string;
}

export const formatRulesOf = (since: SinceFormat = []): readonly FormatRule[] =>
  [since].flat().map((rule) => (typeof rule === 'number' ? { format: rule } : rule));

/**
 * The newest data format that a write needs, by the `sinceFormat` of its path and fields.
 *
 * @param isSupported whether all members are known to support a format
 */
export function requiredFormat(
  { sinceFormat, fields, operations }: PathDeclaration<unknown>,
  request: Request,
  isSupported: (format: number) => boolean,
): RequiredFormat | undefined {
  if (request.operation === 'delete' && (operations.update ?? operations.patch)) return undefined;
  const used: RequiredFormat[] = [];
  for (const { format } of formatRulesOf(sinceFormat)) used.push({ format, name: 'this endpoint' });
  for (const [key, field] of Object.entries(fields))
    for (const rule of formatRulesOf(field.sinceFormat)) {
      if (rule.storesNothing && isSupported(rule.format)) continue;
      const name = usedPart(key, field, rule, request.data);
      if (name !== undefined) used.push({ format: rule.format, name });
    }
  return used.sort((a, b) => b.format - a.format)[0];
}

function usedPart(key: string, field: Field<unknown>, rule: FormatRule, data: JsonObject): string | undefined {
  const sent = data[[key, ...(field.aliases ?? [])].find((candidate) => Object.hasOwn(data, candidate)) ?? key];
  if (sent === undefined || sent === null) return undefined;
  const name = `the field "${rule.member ? `${key}.${rule.member}` : key}"`;
  try {
    const whole = coerce(key, field, sent);
    // Coercion turns a member's `false` into text.
    const value = rule.member
      ? ((sent as JsonObject)[rule.member] ?? (whole as JsonObject | undefined)?.[rule.member])
      : whole;
    if (value === undefined || value === null) return undefined;
    if (!rule.value) return isLeftOut(value, field.default) ? undefined : name;
    const text = typeof value === 'string' ? value : '';
    const match = rule.value.exec(field.spelling === 'policy-text' ? policyText(text) : text);
    return match ? `${JSON.stringify(match[0])} in ${name}` : undefined;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    // An older leader would ignore an invalid value of a field that it lacks.
    return rule.value || rule.member ? undefined : name;
  }
}
