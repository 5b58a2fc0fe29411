/** Turns bytes into text. The web UI imports this file too, so it uses nothing of Node. */

/** Input that cannot be read as it is. The message gives the cause and the way out, and never quotes the contents. */
export abstract class UnreadableInputError extends Error {
  /** The message without the file's name. */
  readonly reason: string;

  constructor(reason: string, file?: string) {
    super(file === undefined ? reason : `${file}: ${reason}`);
    this.reason = reason;
  }
}

/** Bytes that are not text. */
export class NotTextError extends UnreadableInputError {
  override readonly name = 'NotTextError';

  constructor(problem: string, file?: string) {
    super(`${problem}: save it as UTF-8 or, if it is binary data, encode it with base64`, file);
  }
}

/** Returns the encoding that the byte order mark declares, or UTF-8 if there is no mark. */
export function declaredEncoding(bytes: Uint8Array): 'UTF-8' | 'UTF-16LE' | 'UTF-16BE' {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'UTF-16LE';
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'UTF-16BE';
  return 'UTF-8';
}

/** The decoder does not say where it fails, so it gets one line at a time. */
function firstInvalidLine(bytes: Uint8Array, encoding: ReturnType<typeof declaredEncoding>): number {
  const decoder = new TextDecoder(encoding, { fatal: true });
  const lineFeedBytes = encoding === 'UTF-16LE' ? 2 : 1;
  let line = 1;
  for (let start = 0, at = bytes.indexOf(0x0a); at !== -1; at = bytes.indexOf(0x0a, start)) {
    const piece = bytes.subarray(start, at + lineFeedBytes);
    start += piece.length;
    try {
      if (decoder.decode(piece, { stream: true }).endsWith('\n')) line++;
    } catch {
      return line;
    }
  }
  return line;
}

/**
 * Decodes a file that a person saved: UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it. The mark is
 * dropped, and line endings stay as they are.
 *
 * @param file named in errors
 * @throws NotTextError for invalid bytes, and for NUL, which no text file holds
 */
export function decodeText(bytes: Uint8Array, file?: string): string {
  const encoding = declaredEncoding(bytes);
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new NotTextError(`it is not valid ${encoding} at line ${String(firstInvalidLine(bytes, encoding))}`, file);
  }
  if (text.includes('\0'))
    throw new NotTextError('it has NUL bytes, like UTF-32 or UTF-16 without a byte order mark', file);
  return text;
}

const strictDecoder = new TextDecoder('utf-8', { fatal: true });
const lossyDecoder = new TextDecoder('utf-8');

/** Decodes UTF-8 that a program wrote. A byte order mark is dropped. @throws TypeError for invalid bytes */
export const decodeUtf8 = (bytes: Uint8Array): string => strictDecoder.decode(bytes);

/** As `decodeUtf8`, but replaces invalid bytes with U+FFFD. */
export const decodeUtf8Lossy = (bytes: Uint8Array): string => lossyDecoder.decode(bytes);
