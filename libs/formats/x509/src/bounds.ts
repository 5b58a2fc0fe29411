import { X509Error } from './x509-error.ts';

/** Of a certificate or a request, in bytes. No TLS client takes more, and to read one would hold up others. */
export const DOCUMENT_BYTES_MAX = 64 * 1024;

/** RFC 5280 allows 20 (section 4.1.2.2). To write a number in decimal takes the square of its length. */
const SERIAL_BYTES_MAX = 64;

/** @param what for the error, with its article. @throws X509Error */
export function checkLength(der: Uint8Array, what: string): void {
  if (der.length > DOCUMENT_BYTES_MAX)
    throw new X509Error(`${what} of ${String(der.length)} bytes: expected ${String(DOCUMENT_BYTES_MAX)} at most`);
}

/** A serial number in decimal. @throws X509Error for one that is too long */
export function decimalSerial(hex: string): string {
  if (hex.length > SERIAL_BYTES_MAX * 2)
    throw new X509Error(`a serial number of more than ${String(SERIAL_BYTES_MAX)} bytes`);
  return BigInt(`0x${hex}`).toString();
}
