/*
 * Files end with a newline, and `token=@file` sends it. A token, a key or an ID never contains one, so it is removed.
 * A password or a shared secret may, and stays as it was sent. The parsers of PEM, JSON and base64 skip line breaks.
 */
import type { Fields } from './field.ts';

const ONE_LINE_NAMES = [
  'token|jwt|accessor|serial_number|password_hash|client_secret',
  '(access|secret|account|integration|unlock)_key',
  '(role|secret|client|tenant|subscription|access_key)_id',
];
const ONE_LINE_NAME = new RegExp(`(^|_)(${ONE_LINE_NAMES.join('|')})$`);

/** The fields of a path, with `oneLine` on the strings that are named like a token, a key or an ID. */
export function withOneLineFields(pattern: string, fields: Fields): Fields {
  // A policy sees a part of the path as it was sent, so the handler must too.
  const captured: readonly string[] = pattern.match(/(?<=:)\w+/g) ?? [];
  const marked = Object.entries(fields)
    .filter(([name, { kind }]) => kind === 'string' && ONE_LINE_NAME.test(name) && !captured.includes(name))
    .map(([name, declared]) => [name, Object.freeze({ oneLine: true, ...declared })] as const);
  return marked.length === 0 ? fields : { ...fields, ...Object.fromEntries(marked) };
}

/** The text without its final line breaks. One that has nothing else stays, since an empty value may mean "all". */
export function withoutFinalNewline(text: string): string {
  let end = text.length;
  while (text[end - 1] === '\n' || text[end - 1] === '\r') end--;
  return end === 0 ? text : text.slice(0, end);
}
