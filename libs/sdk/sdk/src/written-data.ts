import type { Response } from './response.ts';

type Data = NonNullable<Response['data']>;

const JSON_TEXT = Symbol('JSON of the data');

/**
 * Gives the data of an answer its JSON, for a handler that writes it much faster than `JSON.stringify` does. Audit and
 * wrapping still read the data. A copy of the data does not inherit the text, so a changed answer never shows it.
 *
 * @param json exactly what `JSON.stringify` would make of `data`
 */
export const withJson = <T extends Data>(data: T, json: string): T =>
  Object.defineProperty(data, JSON_TEXT, { value: json });

/** The data of an answer, as it is sent. */
export const dataJson = (data: Data): string =>
  (Reflect.get(data, JSON_TEXT) as string | undefined) ?? JSON.stringify(data);
