import { decodeUtf8Lossy, jsonObjectIn } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { HttpAnswer } from './http-client.ts';

/**
 * The object that a server answered with status 2xx.
 *
 * @param what Names the answer in errors: `the keys of https://issuer.example`
 * @throws RequestError `outside-failed` for another status, and for what is no JSON object
 */
export function readJson(answer: HttpAnswer, what: string): Readonly<Record<string, unknown>> {
  const value = parsed(answer, what);
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new RequestError('outside-failed', `${what}: the response is not a JSON object`);
  return value as Readonly<Record<string, unknown>>;
}

/** The same for a list. @throws RequestError `outside-failed` */
export function readJsonList(answer: HttpAnswer, what: string): readonly unknown[] {
  const value = parsed(answer, what);
  if (!Array.isArray(value)) throw new RequestError('outside-failed', `${what}: the response is not a JSON array`);
  return value;
}

/** The members of the object in an answer of any status. There are none in the page of a proxy. */
export const membersIn = ({ body }: HttpAnswer): Readonly<Record<string, unknown>> =>
  jsonObjectIn(decodeUtf8Lossy(body)) ?? {};

/** @returns undefined for what is no JSON */
function parsed({ status, body }: HttpAnswer, what: string): unknown {
  if (status < 200 || status > 299)
    throw new RequestError('outside-failed', `${what}: the server responded with status ${String(status)}`);
  try {
    return JSON.parse(decodeUtf8Lossy(body));
  } catch {
    // The caller says what was expected; the text itself may hold secrets.
    return undefined;
  }
}
