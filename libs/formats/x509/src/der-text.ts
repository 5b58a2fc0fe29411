import { derElements } from './der.ts';
import { X509Error } from './x509-error.ts';

/** UTF-8, and kinds of texts with one byte a letter: numeric, printable, IA5, visible. */
const TEXTS = [0x0c, 0x12, 0x13, 0x16, 0x1a];

/** The text that a DER value is, such as that of an extension; '' for what is none. */
export function derText(value: Uint8Array): string {
  try {
    const [text, ...more] = derElements(value);
    return text && more.length === 0 && TEXTS.includes(text.tag) ? Buffer.from(text.content).toString('utf8') : '';
  } catch (error) {
    // Extensions may hold anything.
    if (error instanceof X509Error) return '';
    throw error;
  }
}
