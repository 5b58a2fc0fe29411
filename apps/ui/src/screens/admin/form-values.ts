import { ApiError } from '../../api/api-error.ts';
import { fieldError } from '../../parts/field-error.ts';

/** The state of a form, by field name. */
export type Values = Readonly<Record<string, string | boolean>>;

/** The entries of a text with one on each line. */
export const linesOf = (text: string): string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

/** The entries of a comma-separated text. */
export const itemsOf = (text: string): string[] => linesOf(text.replaceAll(',', '\n'));

/** @throws ApiError 400, naming the field */
export function positiveNumber(label: string, text: string): number {
  const number = Number(text);
  if (!Number.isFinite(number) || number <= 0) throw fieldError(label, 'expected a number above 0');
  return number;
}

/** Lines of `key=value`. @throws ApiError 400, naming the field */
export function pairsOf(label: string, text: string): Record<string, string> {
  const pairs = new Map<string, string>();
  for (const line of linesOf(text)) {
    const at = line.indexOf('=');
    if (at < 1) throw fieldError(label, `expected key=value, found "${line}"`);
    const key = line.slice(0, at).trim();
    if (pairs.has(key)) throw fieldError(label, `the key "${key}" appears twice`);
    pairs.set(key, line.slice(at + 1).trim());
  }
  return Object.fromEntries(pairs);
}

/** A name that becomes one segment of an API path, and must not lead to another. @throws ApiError 400 */
export function segmentOf(label: string, text: string): string {
  const name = text.trim();
  if (/^\.{0,2}$|\//.test(name)) throw fieldError(label, 'expected a name without slashes');
  return name;
}

/** A typed path without the spaces around its segments, and without slashes at its ends. */
export const trimPath = (text: string): string =>
  text
    .split('/')
    .map((segment) => segment.trim())
    .join('/')
    .replaceAll(/^\/+|\/+$/g, '');

/** As `trimPath`, for a path that is sent. @throws ApiError 400 for one that would lead to another path */
export function pathOf(label: string, text: string): string {
  const path = trimPath(text);
  const isPlain = path.split('/').every((segment) => !/^\.{0,2}$/.test(segment));
  if (!isPlain) throw fieldError(label, 'no segment may be empty, "." or ".."');
  return path;
}

/** @returns undefined where the server responds with 404 */
export async function unlessMissing<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  }
}
