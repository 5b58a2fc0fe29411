/** A text in a filter, where it stands for itself alone (RFC 4515, 3). */
export const escapeFilterValue = (text: string): string =>
  text.replaceAll(/[\\*()\0]/g, (char) => `\\${char.charCodeAt(0).toString(16).padStart(2, '0')}`);

/** `#` anywhere, since Active Directory wants it so. */
const SPECIAL = new Set('"+,;<>\\#');

/**
 * A text as a value in a distinguished name (RFC 4514, 2.4). What is not ASCII is written as bytes: entities are known
 * by such names, and have to stay who they are when they come from a Vault.
 */
export function escapeDnValue(text: string): string {
  const bytes = Buffer.from(text, 'utf8');
  return Array.from(bytes, (byte, at) => {
    const char = String.fromCharCode(byte);
    if (byte < 0x20 || byte > 0x7e) return `\\${byte.toString(16).padStart(2, '0')}`;
    const isAtEnd = at === 0 || at === bytes.length - 1;
    return SPECIAL.has(char) || (char === ' ' && isAtEnd) ? `\\${char}` : char;
  }).join('');
}
