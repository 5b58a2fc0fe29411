import { ApiError, detailOf } from '../api/api-error.ts';
import { labelOf } from '../engines/labels.ts';

/** Bad input that a form finds by itself. @param field the field's label, or its name in the API */
export const fieldError = (field: string, reason: string): ApiError =>
  new ApiError(400, `${field}: ${reason}`, [{ type: 'invalid-field', field, reason }]);

/** A field of a form. */
export interface NamedField {
  readonly label: string;
  /** Its name in the API. Without it, the field stands for the name whose label it has. */
  readonly name?: string | undefined;
}

/** A word that may be a name of the API. It counts as one only if it has an underscore, as no ordinary word does. */
const API_NAME = /(?<![\w/.-])[a-z][a-z0-9_]*(?![\w/-])/g;

function findField<F extends NamedField>(fields: readonly F[], word: string): F | undefined {
  const labels = [word, labelOf(word)].map((label) => label.toLowerCase());
  // A form may spell `max_leases` as `maxLeases`.
  const plain = (name = ''): string => name.replaceAll('_', '').toLowerCase();
  const named = fields.find(({ name }) => plain(name) === plain(word));
  return named ?? fields.find(({ label }) => labels.includes(label.toLowerCase()));
}

/** Puts labels in the place of the API's names. Quoted text is the user's own, and stays as it is. */
function withLabels(fields: readonly NamedField[], message: string): string {
  const isQuoted = (index: number): boolean => message.slice(0, index).split('"').length % 2 === 0;
  return message.replaceAll(API_NAME, (word: string, index: number) => {
    const isName = word.includes('_') && !isQuoted(index);
    return isName ? (findField(fields, word)?.label ?? word) : word;
  });
}

/** @returns the field that an error is about, and the error in the form's words; undefined if it is about none */
export function locateError<F extends NamedField>(
  error: unknown,
  fields: readonly F[],
): { readonly field: F; readonly error: ApiError } | undefined {
  if (!(error instanceof ApiError) || error.status !== 400) return undefined;
  const detail = detailOf(error, 'invalid-field') ?? detailOf(error, 'private-address');
  const field = detail && findField(fields, detail.field);
  if (!detail || !field) return undefined;
  const reason = withLabels(fields, detail.reason);
  // A reason that is the whole message names its field by itself.
  const message = detail.reason === error.message ? reason : `${field.label}: ${reason}`;
  return { field, error: new ApiError(error.status, message, error.details) };
}
