/**
 * What every curve begins with that a key describes in place of naming it: `id-fieldType` (RFC 3279, section 2.3.5), as
 * DER. Nothing else in a key or certificate has it.
 */
const FIELD_TYPE = Buffer.from('2a8648ce3d01', 'hex');

/**
 * Whether a key, or something that holds one, brings a curve of its own. OpenSSL may take seconds to read such a key,
 * of half a kilobyte: nothing of others is given to it before this was asked. Some of these curves let anybody forge
 * the key, too (CVE-2020-0601).
 *
 * @param der a key, a certificate, a request for one, a list
 */
export const bringsOwnCurve = (der: Uint8Array): boolean =>
  Buffer.from(der.buffer, der.byteOffset, der.length).includes(FIELD_TYPE);

const BASE64 = Buffer.alloc(256);
for (const letter of Buffer.from('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'))
  BASE64[letter] = 1;

/** What is base64 in a text: a regular expression takes ten times as long where that comes in many pieces. */
function base64In(text: string): string {
  const bytes = Buffer.from(text, 'latin1');
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0;
    if (BASE64[byte] === 1) bytes[length++] = byte;
  }
  return bytes.toString('latin1', 0, length);
}

/** Whether a text has something in PEM (RFC 7468). */
export const holdsPem = (text: string): boolean => text.includes('-----BEGIN ');

/**
 * The same of all that a text has in PEM. OpenSSL skips labels, white space and headers: wherever the content begins
 * among them, one of the four ways to cut base64 meets it.
 */
export function pemBringsOwnCurve(text: string): boolean {
  if (!holdsPem(text)) return false;
  const content = base64In(text);
  return [0, 1, 2, 3].some((start) => bringsOwnCurve(Buffer.from(content.slice(start), 'base64')));
}
