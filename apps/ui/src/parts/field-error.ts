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
  /** What the user has typed. */
  readonly value?: string;
}

/** A word that may be a name of the API. */
const API_NAME = /(?<![\w/.-])[a-z][a-z0-9_]*(?![\w/-])/g;

function findField<F extends NamedField>(fields: readonly F[], word: string): F | undefined {
  const labels = [word, labelOf(word)].map((label) => label.toLowerCase());
  // A form may spell `max_leases` as `maxLeases`.
  const plain = (name = ''): string => name.replaceAll('_', '').toLowerCase();
  const named = fields.find(({ name }) => plain(name) === plain(word));
  return named ?? fields.find(({ label }) => labels.includes(label.toLowerCase()));
}

/**
 * Finds the field that a message names: at its start, also after "invalid", or anywhere by a name that cannot be an
 * ordinary word. Only the place of the message depends on this, so a message that names no field loses nothing.
 */
function fieldNamedIn<F extends NamedField>(fields: readonly F[], message: string): F | undefined {
  const start = message.toLowerCase();
  const byLabel = fields.find(({ label }) => start.startsWith(`${label.toLowerCase()}:`));
  if (byLabel) return byLabel;
  for (const { 0: word, index } of message.matchAll(API_NAME)) {
    const isFirst = index === 0 || start.slice(0, index) === 'invalid ';
    const field = isFirst || word.includes('_') ? findField(fields, word) : undefined;
    if (field) return field;
  }
  return fields.find(({ label }) => start.startsWith(`${label.toLowerCase()} `));
}

/** Finds the only field that holds a value which the message quotes, alone or in a list. */
function fieldQuotedIn<F extends NamedField>(fields: readonly F[], message: string): F | undefined {
  // eslint-disable-next-line tidy/error-text -- It looks for the user's own input, only to place the message.
  const isQuoted = (item: string): boolean => item.trim() !== '' && message.includes(`"${item.trim()}"`);
  const [first, ...others] = fields.filter(({ value = '' }) => value.split(/[,\n]/).some(isQuoted));
  return others.length === 0 ? first : undefined;
}

/** Puts labels in the place of the API's names. Quoted text is the user's own, and stays as it is. */
function withLabels(fields: readonly NamedField[], message: string): string {
  const isQuoted = (index: number): boolean => message.slice(0, index).split('"').length % 2 === 0;
  return message.replaceAll(API_NAME, (word: string, index: number) => {
    const isName = (index === 0 || word.includes('_')) && !isQuoted(index);
    return isName ? (findField(fields, word)?.label ?? word) : word;
  });
}

/** @returns the field that an error is about, and the error in the form's words; undefined if it is about none */
export function locateError<F extends NamedField>(
  error: unknown,
  fields: readonly F[],
): { readonly field: F; readonly error: ApiError } | undefined {
  if (!(error instanceof ApiError) || error.status !== 400) return undefined;
  const detail = detailOf(error, 'invalid-field');
  const field = detail
    ? findField(fields, detail.field)
    : (fieldNamedIn(fields, error.message) ?? fieldQuotedIn(fields, error.message));
  if (!field) return undefined;
  const message = detail ? `${field.label}: ${detail.reason}` : withLabels(fields, error.message);
  return { field, error: new ApiError(error.status, message, error.details) };
}
