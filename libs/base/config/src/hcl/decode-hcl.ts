import { ConfigError, Lexer } from '@coffer/hcl';
import { NotTextError, decodeText } from '@coffer/kernel';

const REPLACEMENT = '\uFFFD';
/** In bytes read as Latin-1: a multi-byte character of UTF-8, or else one byte that is not ASCII. */
const NOT_ASCII = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;

/**
 * The text of a saved configuration or policy. Bytes that are not UTF-8 are taken as Latin-1 in comments, where a wrong
 * guess changes no setting, and rejected anywhere else.
 *
 * @param file named in errors
 * @throws ConfigError
 */
export function decodeHcl(bytes: Buffer, file: string): string {
  const text = decodeWithComments(bytes, file);
  // With CR alone for line ends, the first comment would swallow the rest of the file.
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

function decodeWithComments(bytes: Buffer, file: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof NotTextError)) throw error;
    if (!isInvalidInCommentsOnly(bytes)) throw new ConfigError(file, undefined, error.message);
    return bytes
      .toString('latin1')
      .replace(NOT_ASCII, (found) => {
        const character = Buffer.from(found, 'latin1').toString('utf8');
        return character.includes(REPLACEMENT) ? found : character;
      })
      .replace(/^\uFEFF/, '');
  }
}

function isInvalidInCommentsOnly(bytes: Buffer): boolean {
  try {
    const lexer = new Lexer(bytes.toString('utf8'), '', 'hcl');
    for (let token = lexer.next(); token.kind !== 'end'; token = lexer.next())
      if (token.text.includes(REPLACEMENT)) return false;
    return true;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return false;
  }
}
