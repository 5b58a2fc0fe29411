import { isRawJson } from '@coffer/kernel';
import { isData } from '../verify/objects.ts';

/** Replaces each string in a JSON value, at any depth. `change` gets the name of the nearest field, too. */
export function mapTexts(value: unknown, change: (text: string, field: string) => string, field = ''): unknown {
  if (typeof value === 'string') return change(value, field);
  if (Array.isArray(value)) return value.map((item) => mapTexts(item, change, field));
  if (!isData(value) || isRawJson(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, mapTexts(item, change, name)]));
}
