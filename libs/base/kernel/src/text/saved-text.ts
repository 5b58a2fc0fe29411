import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { normalizePem } from '../crypto/normalize-pem.ts';
import { sandboxHint } from '../system/sandbox-hint.ts';

const BYTE_ORDER_MARK = '\uFEFF';
const LINE_FEED = 0x0a;
const WAY_OUT = 'save it as UTF-8 or, if it is binary data, encode it with base64';

/** Bytes that are not text. The message gives the cause and the way out, and never quotes the contents. */
export class NotTextError extends Error {
  override readonly name = 'NotTextError';

  constructor(cause: string) {
    super(`${cause}: ${WAY_OUT}`);
  }
}

/**
 * The text of a file as editors and shells save it: UTF-8 or UTF-16, with or without a byte order mark, which is
 * dropped. Line ends stay as they are. No byte is ever replaced.
 *
 * @throws NotTextError
 */
export function decodeText(bytes: Uint8Array): string {
  const text = decode(bytes, utf16EncodingOf(bytes));
  return text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text;
}

/**
 * A value to be stored, such as a secret. Valid UTF-8 is kept byte for byte, its byte order mark included. UTF-16 that
 * begins with a byte order mark is decoded.
 *
 * @throws NotTextError
 */
export const decodeValue = (bytes: Uint8Array): string => decode(bytes, markedUtf16(bytes));

/** A file through `decodeText`. @throws NotTextError, and the errors of `readFileSync` */
export const readTextFile = (path: string): string => decodeText(readFileSync(path));

/** A file through `decodePem`. @throws as `readTextFile` */
export const readPemFile = (path: string): string => decodePem(readFileSync(path));

/** Saved certificates or keys, in the form that OpenSSL reads. @throws NotTextError */
export function decodePem(bytes: Buffer): string {
  // PEM is ASCII. The text around it, such as the names that `openssl pkcs12` prints, may be in any encoding.
  const isBareBytes = !isUtf8(bytes) && bytes.includes('-----BEGIN ');
  return normalizePem(isBareBytes ? bytes.toString('latin1') : decodeText(bytes));
}

const FILE_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or directory',
  EACCES: 'permission denied',
  EISDIR: 'is a directory',
};

/** Why reading a file failed, for a message: the cause of a `NotTextError`, or a system error's code (`ENOENT`). */
export function readFailureOf(error: unknown): string {
  if (error instanceof NotTextError) return error.message;
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  if (code === undefined) return 'unknown error';
  const meaning = FILE_ERRORS[code];
  return (meaning === undefined ? code : `${code} (${meaning})`) + sandboxHint(error);
}

/** JSON without the commas that follow the last member of an object or array. Every position stays the same. */
export function withoutTrailingCommas(json: string): string {
  const pieces: string[] = [];
  let copied = 0;
  let comma = -1;
  let previous = '';
  for (let at = 0; at < json.length; at++) {
    const char = json.charAt(at);
    if (' \t\r\n'.includes(char)) continue;
    if (char === '"') for (at++; at < json.length && json[at] !== '"'; at++) if (json[at] === '\\') at++;
    if ((char === '}' || char === ']') && comma !== -1) {
      pieces.push(json.slice(copied, comma));
      copied = comma + 1;
    }
    comma = char === ',' && !'[{,:'.includes(previous) ? at : -1;
    previous = char;
  }
  return [...pieces, json.slice(copied)].join(' ');
}

type Utf16 = 'utf-16le' | 'utf-16be';

/** The byte order of a text in UTF-16, by its first four bytes. Undefined for any other encoding. */
export const utf16EncodingOf = (bytes: Uint8Array): Utf16 | undefined => markedUtf16(bytes) ?? unmarkedUtf16(bytes);

function markedUtf16([first, second]: Uint8Array): Utf16 | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : undefined;
}

/** Configurations, JSON and tokens begin with ASCII, whose characters have one zero byte each in UTF-16. */
function unmarkedUtf16(bytes: Uint8Array): Utf16 | undefined {
  const zeros = Array.from(bytes.subarray(0, 4), (byte) => (byte === 0 ? '0' : 'x')).join('');
  if (zeros === 'x0x0') return 'utf-16le';
  return zeros === '0x0x' ? 'utf-16be' : undefined;
}

function decode(bytes: Uint8Array, utf16: Utf16 | undefined): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (utf16) return decodeUtf16(buffer, utf16);
  if (isUtf8(buffer)) return buffer.toString('utf8');
  throw new NotTextError(
    `line ${String(firstInvalidLine(buffer))} is not valid UTF-8 (it may be Latin-1, Windows-1252 or binary)`,
  );
}

function decodeUtf16(bytes: Buffer, encoding: Utf16): string {
  if (bytes.length % 2 === 0) {
    const text = (encoding === 'utf-16be' ? Buffer.from(bytes).swap16() : bytes).toString('utf16le');
    // Control characters give away UTF-32, and binary data that begins like a byte order mark.
    if (text.isWellFormed() && !/[^\P{Cc}\t\n\f\r]/u.test(text))
      return text.startsWith(BYTE_ORDER_MARK) ? text.slice(1) : text;
  }
  throw new NotTextError('it begins like UTF-16, but is not valid UTF-16 text (it may be UTF-32 or binary)');
}

function firstInvalidLine(bytes: Buffer): number {
  for (let line = 1, start = 0; ; line++) {
    const end = bytes.indexOf(LINE_FEED, start);
    if (end === -1 || !isUtf8(bytes.subarray(start, end))) return line;
    start = end + 1;
  }
}
