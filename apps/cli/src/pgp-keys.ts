import { UnreadableInputError, decodeText, parseBase64, readFailureOf, readLimited } from '@coffer/kernel';
import { CommandError } from './command-error.ts';

/**
 * Public PGP keys from files, in base64, as the API takes them. A file may be binary, armoured, or base64 already.
 *
 * @param texts values of a flag: paths separated by commas, each with or without `@` before it
 * @throws CommandError if a file cannot be used
 */
export function pgpKeys(texts: readonly string[]): readonly string[] {
  return texts
    .flatMap((text) => text.split(','))
    .map((path) => path.trim())
    .filter((path) => path !== '')
    .map(readKey);
}

function readKey(path: string): string {
  if (path.startsWith('keybase:'))
    throw new CommandError(`"${path}": PGP keys are read only from files: save this key to a file`, 1);
  const file = path.replace(/^@/, '');
  let bytes: Buffer;
  try {
    bytes = readLimited(file);
  } catch (error) {
    throw new CommandError(`error reading the PGP key ${file}: ${readFailureOf(error)}`, 1);
  }
  return keyInBase64(bytes, file);
}

/** @throws CommandError for armour that is cut off */
export function keyInBase64(bytes: Buffer, file: string): string {
  const text = textOf(bytes);
  if (text.includes('-----BEGIN PGP')) {
    const [, body] =
      /-----BEGIN PGP [A-Z ]+-----\r?\n(?:[^\r\n]+: [^\r\n]*\r?\n)*\r?\n([^-]*)-----END PGP/.exec(text) ?? [];
    if (body === undefined) throw new CommandError(`the PGP key ${file} is not a complete ASCII-armored key`, 1);
    // The last line of the armour is its checksum.
    return body.replace(/^=[A-Za-z0-9+/]{4}\s*$/m, '').replaceAll(/\s/g, '');
  }
  return (parseBase64(text, { ignoresWhiteSpace: true }) ?? bytes).toString('base64');
}

/** A key may be binary, too. */
function textOf(bytes: Buffer): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof UnreadableInputError)) throw error;
    return bytes.toString('latin1');
  }
}
