import { isUtf8 } from 'node:buffer';
import { normalizePem } from '../crypto/normalize-pem.ts';
import { sandboxHint } from '../system/sandbox-hint.ts';
import { UnreadableInputError, decodeText } from './decode-text.ts';
import { readLimited } from './read-limited.ts';

/**
 * Decodes a value to be stored, such as a secret. Valid UTF-8 is kept byte for byte, including a byte order mark and
 * NUL. UTF-16 that begins with a byte order mark is decoded.
 *
 * @throws NotTextError
 */
export const decodeValue = (bytes: Uint8Array): string =>
  isUtf8(bytes) ? Buffer.from(bytes).toString('utf8') : decodeText(bytes);

/** A file through `decodeText`. @throws UnreadableInputError, and the errors of `node:fs` */
export const readTextFile = (path: string): string => decodeText(readLimited(path), path);

/** Reads a file of certificates or keys. @throws as `readTextFile` */
export const readPemFile = (path: string): string => normalizePem(readTextFile(path));

/** Saved certificates or keys, in the form that OpenSSL reads. @throws NotTextError */
export const decodePem = (bytes: Uint8Array): string => normalizePem(decodeText(bytes));

const FILE_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or directory',
  EACCES: 'permission denied',
  EISDIR: 'is a directory',
};

/** Why reading a file failed, for a message. The common causes have Vault's words, and others their code. */
export function readFailureOf(error: unknown): string {
  if (error instanceof UnreadableInputError) return error.reason;
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  if (code === undefined) return 'unknown error';
  return (FILE_ERRORS[code] ?? code) + sandboxHint(error);
}
