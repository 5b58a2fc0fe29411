import { hasDuplicateKey } from '@coffer/secret-files';
import { fieldError } from '../parts/field-error.ts';

/** The JSON that was typed into a field. @throws ApiError 400 for invalid JSON, and where parsing would drop a value */
export function typedJson(field: string, text: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw fieldError(field, 'expected JSON, such as { "key": "value" }');
  }
  if (hasDuplicateKey(text)) throw fieldError(field, 'a key is defined twice');
  return value;
}
