import type { FieldKind } from './field.ts';

/**
 * What `null` stands for in a field, as in Vault: Go clients send it for an empty list or map.
 *
 * @returns undefined where it counts as not sent
 */
export function valueOfNull(kind: FieldKind): unknown {
  switch (kind) {
    case 'string':
    case 'lower-case-string':
    case 'name':
      return '';
    case 'int':
    case 'float':
      return 0;
    case 'bool':
      return false;
    case 'comma-strings':
    case 'comma-ints':
    case 'strings':
    case 'slice':
      return [];
    case 'map':
    case 'key-values':
      return Object.create(null);
    case 'duration':
    case 'signed-duration':
    case 'time':
    case 'any':
      return undefined;
  }
}

/** Whether a value holds nothing: null, or an empty string, list or map. */
export function isBlank(value: unknown): boolean {
  if (value === undefined || value === null || value === '') return true;
  if (Array.isArray(value)) return value.length === 0;
  return typeof value === 'object' && Object.keys(value).length === 0;
}

/** Whether a value is what clients send for a setting that the user left out. */
export const isZeroValue = (value: unknown): boolean => value === 0 || value === false || isBlank(value);
