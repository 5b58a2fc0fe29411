import { crc32, deflateSync } from 'node:zlib';
import { offLoopWork } from '@coffer/sdk';
import encodeQr from 'qr';

/** The longest text of a picture, in characters of ASCII: version 40 at error correction M (ISO/IEC 18004, table 7). */
export const BARCODE_TEXT_MAX = 2331;
/** The largest picture, in pixels of its width and height. */
export const BARCODE_PIXELS_MAX = 4096;

/** White around the code, in modules (ISO/IEC 18004, section 9.1). */
const BORDER_MODULES = 4;
const SIGNATURE = Buffer.from('\x89PNG\r\n\x1a\n', 'latin1');

/**
 * A text as a QR code: a square PNG, in base64.
 *
 * @param text of ASCII, no longer than `BARCODE_TEXT_MAX`
 * @param pixels its width and height, at most `BARCODE_PIXELS_MAX`. A picture that would be too small to read is larger
 */
export function barcodeOf(text: string, pixels: number): string {
  const modules = encodeQr(text, 'raw', { ecc: 'medium', border: BORDER_MODULES });
  const size = Math.max(pixels, modules.length);
  const scale = Math.floor(size / modules.length);
  const margin = Math.floor((size - modules.length * scale) / 2);
  const lineOf = (modulesOfRow: readonly boolean[]): Buffer =>
    pngLine(size, (x) => modulesOfRow[Math.floor((x - margin) / scale)] ?? false);
  const white = lineOf([]);
  const lines = modules.map(lineOf);
  return pngOf(Array.from({ length: size }, (_, y) => lines[Math.floor((y - margin) / scale)] ?? white));
}

/** It takes some milliseconds, and strangers may ask for it while they log in. */
export const drawingBarcode = offLoopWork(import.meta.url, barcodeOf);

/** A line of a picture in black and white: one bit a pixel, 0 for black, behind a byte for "no filter". */
function pngLine(width: number, isDark: (x: number) => boolean): Buffer {
  const line = Buffer.alloc(1 + Math.ceil(width / 8));
  for (let x = 0; x < width; x++) {
    const at = 1 + (x >> 3);
    if (!isDark(x)) line[at] = (line[at] ?? 0) | (0x80 >> (x & 7));
  }
  return line;
}

/** A square picture (PNG, RFC 2083) in base64. */
function pngOf(lines: readonly Buffer[]): string {
  const header = Buffer.alloc(13);
  header.writeUInt32BE(lines.length, 0);
  header.writeUInt32BE(lines.length, 4);
  // One bit a pixel; the zeros behind it say gray, and how it is packed.
  header.writeUInt8(1, 8);
  const picture = deflateSync(Buffer.concat(lines));
  return Buffer.concat([SIGNATURE, chunk('IHDR', header), chunk('IDAT', picture), chunk('IEND')]).toString('base64');
}

function chunk(type: string, data: Uint8Array = new Uint8Array(0)): Buffer {
  const named = Buffer.concat([Buffer.from(type, 'latin1'), data]);
  const framed = Buffer.alloc(named.length + 8);
  framed.writeUInt32BE(data.length, 0);
  named.copy(framed, 4);
  framed.writeUInt32BE(crc32(named), named.length + 4);
  return framed;
}
