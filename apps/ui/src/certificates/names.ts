/* Reads and writes what identifies a certificate: distinguished names and serial numbers. */

/** An attribute of a distinguished name, up to the next separator that is not escaped. */
const ATTRIBUTE = /([^=,+\s]+)=((?:\\.|[^\\,+])*?)(?:,| ?\+ ?|$)/gsu;

/** The first common name in a distinguished name as RFC 4514 writes it; undefined if it has none. */
export function commonNameOf(distinguishedName: string): string | undefined {
  const value = [...distinguishedName.matchAll(ATTRIBUTE)].find(([, type]) => type === 'CN')?.[2];
  return value?.replaceAll(/\\(?:([0-9a-f]{2})|(.))/gis, (_, hex: string | undefined, character: string) =>
    hex === undefined ? character : String.fromCharCode(parseInt(hex, 16)),
  );
}

/** Four bytes tell certificates of one name apart. */
const SERIAL_SHOWN = 11;

export const shortSerial = (serial: string): string =>
  serial.length > SERIAL_SHOWN ? `${serial.slice(0, SERIAL_SHOWN)}…` : serial;

/** The hex digits of a serial number as Coffer, OpenSSL or a browser prints it; undefined for any other text. */
export function serialDigits(text: string): string | undefined {
  const digits = text
    .trim()
    .toLowerCase()
    .replace(/^(serial=)?(0x)?/, '')
    .replaceAll(/[\s:-]/g, '');
  return /^[0-9a-f]+$/.test(digits) ? digits : undefined;
}

/** Shorter numbers may be the start of one, or a word. */
const WHOLE_SERIAL_DIGITS_MIN = 16;

/** A typed serial number as the server writes it; undefined unless the text looks like a whole one. */
export function wholeSerial(text: string): string | undefined {
  const digits = serialDigits(text)?.replace(/^0+/, '') ?? '';
  if (digits.length < WHOLE_SERIAL_DIGITS_MIN) return undefined;
  const bytes = digits.length % 2 === 0 ? digits : `0${digits}`;
  return bytes.replaceAll(/..(?!$)/g, '$&:');
}
